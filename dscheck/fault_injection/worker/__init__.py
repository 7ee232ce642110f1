"""The *worker*, the child process that performs one run. `main` sets it up, and `phases` goes through the run."""
