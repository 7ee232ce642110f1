"""Sequential specifications of objects such as registers and queues, built in or defined by a spec."""
