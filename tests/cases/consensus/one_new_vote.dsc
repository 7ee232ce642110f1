protocol OneNewVote "one sender that never stops completes a quorum with an old vote again and again"

const ENDLESS = true

message Reset kept

process Voter[2] ordered:
    var voted: bool = false

    action vote when not voted or (ENDLESS and self == Voter.first):
        voted = true
        send Reset to Counter

process Counter:
    var value: 0..2 = 0

    fair action increment when value < 2:
        value += 1

    on 2 Reset when value < 2:
        value = 0

eventually full: Counter.value == 2
final: true

check unordered: expect violates full
check in_order: network.order = fifo expect violates full
check once_each: ENDLESS = false expect holds
