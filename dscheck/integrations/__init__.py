"""The modules that other tools load by name. The code behind them is in `testing` and `editors`."""
