"""Hashes that the seed determines, for objects that Python would hash by their address.

A set of such objects, like the connections of a server, has another order in every run. The remedy is to give their
classes a `__hash__`. That changes classes of the program, so it is done only after two runs have differed.

An object keeps its hash for as long as it lives, or else the sets that hold it would lose it. So the objects that
predate the change keep their addresses, and a class is restored only once its objects with other hashes are gone.
"""

import gc
import weakref
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from itertools import chain, compress, starmap, tee
from zlib import crc32

from dscheck.host.interpreter import gc_unfrozen
from dscheck.testing.asyncio_simulation.isolation import active_run, is_user_module

_IMMUTABLE_TYPE, _HEAP_TYPE, _HAS_GC = 1 << 8, 1 << 9, 1 << 14  # bits of `type.__flags__`
_MODULES_OF_CONNECTIONS = ("asyncio.", f"{__package__}.sockets", f"{__package__}.nodes")
_address = object.__hash__


class _ObjectHashes:
    """Gives the plain classes of the process a seeded `__hash__`."""

    def __init__(self) -> None:
        self._changed: list[type] = []
        self._hashes: dict[int, tuple[int, weakref.ref[object]]] = {}  # by the address of the object
        self._is_installed = False
        self._seed: int | None = None  # None between runs
        self._counts: Counter[str] = Counter()

    @contextmanager
    def seeded(self, seed: int) -> Iterator[None]:
        """Number the objects of each class that are first hashed in the block, and hash these numbers with the seed."""
        if not self._is_installed:
            self._install()
        self._seed, self._counts = seed, Counter()
        try:
            yield
        finally:
            self._seed = None

    def restore(self) -> None:
        """Restore the classes that have no living object with a seeded hash."""
        self._is_installed = False
        entries = [(value, reference()) for value, reference in list(self._hashes.values())]
        survivors = [one for value, one in entries if one is not None and value != _address(one)]
        self._hashes = {key: self._hashes[key] for key in map(_address, survivors)}
        needed = {id(base) for one in survivors for base in type(one).__mro__}
        for kind in self._changed:
            if id(kind) not in needed:
                type.__delattr__(kind, "__hash__")
        self._changed = [kind for kind in self._changed if id(kind) in needed]

    def _install(self) -> None:
        def seeded_hash(instance: object) -> int:
            entry = self._hashes.get(_address(instance))
            return self._first_hash(instance) if entry is None else entry[0]

        self._is_installed = True
        kinds = [kind for kind in _subclasses(object) if _is_plain(kind)]
        affected = {_address(subclass) for kind in (*kinds, *self._changed) for subclass in (kind, *_subclasses(kind))}
        with gc_unfrozen():
            # One call holds the GIL throughout. A reference to a tuple that another thread is building would break it.
            objects, copy = tee(chain.from_iterable(starmap(gc.get_objects, [()])))
            instances = list(compress(objects, map(affected.__contains__, map(_address, map(type, copy)))))
        for instance in instances:
            if _address(instance) not in self._hashes:
                self._first_hash(instance)
        for kind in kinds:
            type.__setattr__(kind, "__hash__", seeded_hash)  # A metaclass may refuse an assignment.
        self._changed += kinds

    def _first_hash(self, instance: object) -> int:
        value = address = _address(instance)
        if not self._is_installed:
            return value
        if self._seed is not None and active_run() is not None:
            name = type(instance).__qualname__
            self._counts[name] += 1
            value = hash((self._seed, crc32(name.encode()), self._counts[name]))
        self._hashes[address] = (value, weakref.ref(instance, lambda _: self._hashes.pop(address, None)))
        return value


object_hashes = _ObjectHashes()  # It outlives a simulation, as the objects may.


def _subclasses(kind: type) -> list[type]:
    """Return the direct and indirect subclasses of a class, each once."""
    found: dict[int, type] = {}
    pending = [kind]
    while pending:
        direct: list[type] = type.__subclasses__(pending.pop())
        new = [subclass for subclass in direct if id(subclass) not in found]
        found |= {id(subclass): subclass for subclass in new}
        pending += new
    return list(found.values())


def _is_plain(kind: type) -> bool:
    """Return whether a class of the program or of its connections is hashed by address, and can safely be changed."""
    module = str(vars(kind).get("__module__"))
    if not (is_user_module(module) or module.startswith(_MODULES_OF_CONNECTIONS)) or not kind.__weakrefoffset__:
        return False
    bases = kind.__mro__[:-1]
    is_python = all(base.__flags__ & (_IMMUTABLE_TYPE | _HEAP_TYPE) == _HEAP_TYPE for base in bases)
    if not (is_python and kind.__flags__ & _HAS_GC) or any("__hash__" in vars(base) for base in bases):
        return False
    # In `class Name(Mixin, str)`, a hash of the mixin would hide that of the string.
    later = (subclass.__mro__[subclass.__mro__.index(kind) : -1] for subclass in _subclasses(kind))
    return not any("__hash__" in vars(base) for order in later for base in order)
