"""The clients of postgresql_transactions.run.toml and postgresql_lists.run.toml.

dscheck closes and replaces an instance after an exception or a timeout.
"""

import os

import psycopg
from psycopg import IsolationLevel


class Client:
    aborts = (psycopg.errors.SerializationFailure, psycopg.errors.DeadlockDetected)  # These certainly roll back.
    unsafe_level = IsolationLevel.READ_COMMITTED

    def __init__(self, port):
        self.connection = psycopg.connect(host="127.0.0.1", port=port, dbname="postgres", autocommit=True)
        self.connection.isolation_level = self.unsafe_level if os.environ.get("UNSAFE") else IsolationLevel.SERIALIZABLE

    def transaction(self):
        return self.connection.transaction()

    def read(self, key):
        row = self.connection.execute("select value from data where key = %s", [key]).fetchone()
        return row[0] if row else None

    def close(self):
        self.connection.close()


class Store(Client):
    def setup(self):
        self.connection.execute("create table if not exists data (key text primary key, value int)")

    def write(self, key, value):
        statement = "insert into data values (%s, %s) on conflict (key) do update set value = excluded.value"
        self.connection.execute(statement, [key, value])


class Lists(Client):
    unsafe_level = IsolationLevel.REPEATABLE_READ

    def setup(self):
        self.connection.execute("create table if not exists data (key text primary key, value int[])")

    def append(self, key, value):
        statement = (
            "insert into data values (%s, %s) on conflict (key) do update set value = data.value || excluded.value"
        )
        self.connection.execute(statement, [key, [value]])
