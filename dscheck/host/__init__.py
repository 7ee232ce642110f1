"""The operating-system layer: memory, cores, files, processes, threads and the cache folder.

Its counterpart for the C runtime is `runtime/c/os`. Every check measures memory and locates the cache, so
this layer imports a library only in the function that needs it.
"""
