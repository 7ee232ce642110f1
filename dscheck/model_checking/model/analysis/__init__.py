"""Static analyses and rewrites of the intermediate representation, shared by the lowering and all later stages."""
