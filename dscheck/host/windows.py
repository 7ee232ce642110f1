"""The Windows system calls that Python does not wrap."""

import ctypes
import msvcrt
import sys
from ctypes import wintypes

assert sys.platform == "win32"

_KERNEL = ctypes.WinDLL("kernel32", use_last_error=True)
_ENABLE_VIRTUAL_TERMINAL_PROCESSING = 0x0004


def enable_escape_sequences(descriptor: int) -> bool:
    """Make a console interpret ANSI escape sequences. Return False if it cannot, or if this is not a console."""
    handle = wintypes.HANDLE(msvcrt.get_osfhandle(descriptor))
    mode = wintypes.DWORD()
    if not _KERNEL.GetConsoleMode(handle, ctypes.byref(mode)):
        return False
    return bool(_KERNEL.SetConsoleMode(handle, mode.value | _ENABLE_VIRTUAL_TERMINAL_PROCESSING))
