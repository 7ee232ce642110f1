# The delay that pauses and always comes back is nearer than the one that never pauses.
protocol TwoTraps

process Watcher:
    var steps: 0..3 = 0
    var is_lost: bool = false
    var phase: bool = false
    var heard: bool = false
    timer patience

    on start:
        start patience

    action hear when steps < 3 and not is_lost and not heard:
        heard = true

    action wander when steps < 3 and not is_lost and not heard:
        steps += 1

    action lose when steps == 0 and not is_lost and not heard:
        is_lost = true

    action poll when is_lost or steps == 3:
        phase = not phase

    on timeout patience when not (is_lost and phase):
        pass

assume patience waits until heard

final: true

check nearest: expect violates patience in 1 steps
