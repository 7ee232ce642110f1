"""Temporary replacement of attributes and functions, including those that CPython implements in C.

Assigning to `time.monotonic` does not reach a default argument or a `functools.partial` that already holds the
function, and Python refuses to assign to `datetime.now`. Both are done here by writing to the C structure of the
object. Its layout is verified first.
"""

import ctypes
import gc
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, nullcontext
from functools import partial
from types import BuiltinFunctionType
from typing import Any

_IMMUTABLE_TYPE = 1 << 8  # Py_TPFLAGS_IMMUTABLETYPE
# Fields of PyTypeObject, in words after the object header.
_FLAGS_INDEX, _DICT_INDEX, _MRO_INDEX, _VECTORCALL_INDEX = 19, 31, 41, 48
_VARARGS_AND_KEYWORDS = 0x3  # METH_VARARGS | METH_KEYWORDS


class _MethodDefinition(ctypes.Structure):
    """CPython's `PyMethodDef`."""

    _fields_ = (
        ("name", ctypes.c_char_p),
        ("function", ctypes.c_void_p),
        ("flags", ctypes.c_int),
        ("doc", ctypes.c_char_p),
    )


@contextmanager
def replaced(owner: Any, name: str, replacement: object) -> Iterator[None]:
    """Set an attribute of a module or class, even of a built-in class, and restore it afterwards."""
    saved = dict(vars(owner))
    is_built_in = isinstance(owner, type) and bool(owner.__flags__ & _IMMUTABLE_TYPE)
    writable = partial(_writable, owner) if is_built_in else nullcontext
    with ExitStack() as undo:
        if is_built_in and name == "__init__":  # Calling the class through this shortcut would skip `__init__`.
            words = _words_of(owner)
            undo.callback(words.__setitem__, _VECTORCALL_INDEX, words[_VECTORCALL_INDEX])
            words[_VECTORCALL_INDEX] = 0
        with writable():
            setattr(owner, name, replacement)
        try:
            _require_layout(not is_built_in or vars(owner).get(name) is replacement)
            yield
        finally:
            with writable():
                if name in saved:
                    setattr(owner, name, saved[name])
                else:
                    delattr(owner, name)


def _words_of(kind: type) -> "ctypes.Array[ctypes.c_size_t]":
    words = (ctypes.c_size_t * (_VECTORCALL_INDEX + 1)).from_address(id(kind) + object.__basicsize__)
    _require_layout(words[_MRO_INDEX] == id(kind.__mro__))
    return words


@contextmanager
def _writable(kind: type) -> Iterator[None]:
    words = _words_of(kind)
    flags = ctypes.c_ulong.from_buffer(words, _FLAGS_INDEX * ctypes.sizeof(ctypes.c_size_t))
    _require_layout(flags.value == kind.__flags__)
    own_dict = words[_DICT_INDEX]
    # Since Python 3.12 the interpreter keeps the dict of some types elsewhere, where `setattr` does not look.
    words[_DICT_INDEX] = id(gc.get_referents(vars(kind))[0])
    flags.value &= ~_IMMUTABLE_TYPE
    try:
        yield
    finally:
        flags.value |= _IMMUTABLE_TYPE
        words[_DICT_INDEX] = own_dict


@contextmanager
def diverted(function: Any, wrap: Callable[[Callable[..., Any]], Callable[..., Any]]) -> Iterator[None]:
    """Make a built-in function call `wrap(original)`, through every reference to it.

    Raises:
        RuntimeError: this interpreter has an unknown object layout.
    """
    # PyCFunctionObject holds: definition, self, module, weak references, vectorcall.
    words = (ctypes.c_size_t * 5).from_address(id(function) + object.__basicsize__)
    _require_layout(type(function) is BuiltinFunctionType and words[1] == id(function.__self__))
    definition, bound, module, _, vectorcall = words
    create = ctypes.PYFUNCTYPE(ctypes.py_object, *[ctypes.c_void_p] * 3)(("PyCFunction_NewEx", ctypes.pythonapi))
    replacement = wrap(create(definition, bound, module))
    # CPython calls such a function as `f(self, args, kwargs)`, which is also the signature of PyObject_Call.
    call = ctypes.cast(ctypes.pythonapi.PyObject_Call, ctypes.c_void_p)
    forwarding = _MethodDefinition(function.__name__.encode(), call, _VARARGS_AND_KEYWORDS, None)
    ctypes.pythonapi.Py_IncRef(ctypes.py_object(replacement))  # The garbage collector counts `self` as a reference.
    try:
        # One assignment holds the GIL throughout, so no thread sees a mixture.
        words[:] = [ctypes.addressof(forwarding), id(replacement), module, words[3], 0]
        yield
    finally:
        words[:] = [definition, bound, module, words[3], vectorcall]
        ctypes.pythonapi.Py_DecRef(ctypes.py_object(replacement))


def _require_layout(is_expected: bool) -> None:
    if not is_expected:
        raise RuntimeError("this needs CPython: the interpreter's objects have an unknown layout")
