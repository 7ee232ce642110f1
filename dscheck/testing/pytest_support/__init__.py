"""Implementation of the pytest plugin: settings, test items for specs and traces, and the result cache."""
