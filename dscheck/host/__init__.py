"""The operating-system layer: memory, cores, files, processes, threads and the cache folder.

Its counterpart for the C runtime is `runtime/c/os`. Every check measures memory and locates the cache, so
this layer calls the system directly: importing psutil, platformdirs or filelock would slow down each start.
"""
