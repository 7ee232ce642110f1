"""Groups files into runs, and joins the files of one run."""
