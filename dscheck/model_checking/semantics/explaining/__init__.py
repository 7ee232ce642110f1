"""Says why a formula is true or false in a state, in the names of the spec. Nothing here decides a verdict."""
