"""The table of the kinds of fault (`kinds`), the plan of a run (`schedule`), and its execution (`injector`)."""
