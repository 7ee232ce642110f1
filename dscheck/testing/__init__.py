"""Testing of the user's code: assertions, the pytest plugin, model-based testing and simulation of asyncio programs."""
