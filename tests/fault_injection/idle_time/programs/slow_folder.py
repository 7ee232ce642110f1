"""Mounts an empty FUSE file system that takes 0.2 s for each answer, and runs a command meanwhile; see fuse(4).

slow_folder.py FOLDER COMMAND...
"""

import ctypes
import errno
import os
import struct
import subprocess
import sys
import threading
import time

INIT = 26
HEADER = struct.Struct("IiQ")  # the length, the operation or the error, and the number of the request


def serve():
    while True:
        _, operation, number = HEADER.unpack_from(os.read(device, 1 << 20))
        if operation == INIT:
            version = struct.pack("II16x", 7, 22)
            os.write(device, HEADER.pack(HEADER.size + len(version), 0, number) + version)
        else:
            time.sleep(0.2)
            os.write(device, HEADER.pack(HEADER.size, -errno.ENOENT, number))


device = os.open("/dev/fuse", os.O_RDWR)
options = f"fd={device},rootmode=40000,user_id=0,group_id=0"
if ctypes.CDLL(None).mount(b"slow", os.fsencode(sys.argv[1]), b"fuse", 0, options.encode()):
    sys.exit("the file system cannot be mounted")
threading.Thread(target=serve, daemon=True).start()
sys.exit(subprocess.call(sys.argv[2:]))
