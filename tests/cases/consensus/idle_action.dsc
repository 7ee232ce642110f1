protocol IdleAction "an action that sends nothing is no retry, even if it contains a send"

message Ask kept

process Client:
    var asks: bool = false

    action idle:
        if asks:
            send Ask to Server

process Server:
    on Ask:
        pass

final: false

check idle: expect holds
