# Starts node $NAME in the current folder. Without grant tables, an empty data folder will do.
PATH=$PATH:/usr/sbin
mkdir -p data/mysql
exec mariadbd --no-defaults --datadir="$PWD/data" --tmpdir="$PWD" --socket=socket --skip-grant-tables --skip-name-resolve \
    --bind-address=127.0.0.1 --port="133${NAME}0" --innodb-log-file-size=8M --innodb-buffer-pool-size=32M \
    --binlog-format=row --innodb-autoinc-lock-mode=2 --wsrep-on --wsrep-provider=/usr/lib/galera/libgalera_smm.so \
    --wsrep-cluster-address=gcomm://127.0.0.1:13311,127.0.0.1:13321,127.0.0.1:13331 \
    --wsrep-node-address="127.0.0.1:133${NAME}1" --wsrep-sst-method=rsync --wsrep-sst-receive-address="127.0.0.1:133${NAME}3" \
    --wsrep-provider-options="gmcast.listen_addr=tcp://127.0.0.1:133${NAME}1;ist.recv_addr=127.0.0.1:133${NAME}2;gcache.size=16M;pc.wait_prim_timeout=PT120S" \
    "$@"
