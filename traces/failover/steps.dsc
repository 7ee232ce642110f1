# The lines of cluster.py, as steps of failover.dsc. It logs neither heartbeats nor votes.
# A node must print `ready` after it has started its timers.
event up = "ready" as "observes=true"
event stands = "stands for election" as "action=election"
event wins = "leads term {t}" as "observes=true vars.role=leader vars.term={t}"
optional event kill = "killed {node}" as "action=crash"
