protocol DecidedProperties "A goal is no longer evaluated once it is reached, but a violated property still is"

process Node:
    var x: 0..3 = 3

    action decrease when x > 0:
        x -= 1

reachable early: 6 / Node.x == 2
reachable never: 6 / Node.x == 5
invariant broken: 6 / Node.x == 3
step steady: 6 / Node.x == 2
invariant bounded: Node.x <= 3
final: true

check reached: only = {early, bounded} expect violates bounded
check unreached: only = {never, bounded} expect violates bounded
check violated: only = {broken, bounded} expect violates bounded
check violated_step: only = {steady, bounded} expect violates bounded
