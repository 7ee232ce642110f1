protocol Down

message Ping, Pong

process Client:
    var answered: bool = false

    on start:
        send Ping to Server

    on Pong:
        answered = true

process Server:
    on Ping:
        send Pong to Client

network:
    loss up to 1

faults:
    crash up to 0 of Client
    torn

final: Client.answered

check restarts: faults.down = 1, network.loss = 1 expect holds
