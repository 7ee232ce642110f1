# No message crosses the link between `Standby` and `Primary`, but `linked` mentions it, so it can be cut.
# expect: states=3, transitions=3, depth=2, violated={one_active: 2}
protocol Probe
process Primary:
    var active: bool = true
process Standby:
    var active: bool = false
    def is_alone() = not linked(self, Primary)
    action take_over when is_alone():
        active = true
network:
    cut up to 1
invariant one_active: not (Primary.active and Standby.active)
final: true
check all expect violates one_active
