"""Where a message is between its send and its delivery. The rules that deliver or lose it are in `steps`.

`sending` defines the channels and lowers `send`. `persistent_messages` stores the messages that can be delivered
repeatedly, and `relays` finds those whose redelivery has an effect. `budgets` counts the remaining faults of every
kind, and is here because a send can spend one.
"""
