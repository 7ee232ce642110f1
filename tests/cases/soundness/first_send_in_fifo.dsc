# The first send of a persistent message is an effect, except in a FIFO network, which remembers no earlier sends.
protocol Announcement

message Hello kept

process Speaker:
    ghost var has_spoken: bool = false

    fair action announce:
        has_spoken = true
        send Hello to Listener

process Listener:
    on Hello:
        pass

final: Speaker.has_spoken

check unordered: expect holds
check fifo: network.order = fifo expect deadlock in 0 steps
