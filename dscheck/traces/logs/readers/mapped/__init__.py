"""The common back end of the readers for service logs, text logs and tables. Start reading at `reader`."""
