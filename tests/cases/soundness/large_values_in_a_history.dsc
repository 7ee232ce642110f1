# The monitor holds any value of the spec's ranges, here a Unix time in nanoseconds.
protocol Epoch

const NOW = 1700000000 * 1000000000

shared var cell: 0..NOW = 0

process Client:
    var stage: 0..2 = 0

    action store when stage == 0:
        invoke write(NOW)
        cell = NOW, stage = 1
        respond write

    action load when stage == 1:
        invoke read
        stage = 2
        respond read with cell

linearizable history: register
final: true

check atomic: expect holds
