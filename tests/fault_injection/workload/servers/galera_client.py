"""The client of galera.run.toml."""

import os

import pymysql


class Store:
    def __init__(self, port):
        self.connection = pymysql.connect(host="127.0.0.1", port=port, user="test", autocommit=True, ssl_disabled=True)
        self.cursor = self.connection.cursor()
        if not os.environ.get("UNSAFE"):
            self.cursor.execute("set wsrep_sync_wait = 7")

    def setup(self):
        self.cursor.execute("create database if not exists test")
        self.cursor.execute("create table if not exists test.registers (name char(8) primary key, value int)")

    def write(self, key, value):
        self.cursor.execute("replace into test.registers values (%s, %s)", [key, value])

    def read(self, key):
        self.cursor.execute("select value from test.registers where name = %s", [key])
        row = self.cursor.fetchone()
        return row[0] if row else None

    def close(self):
        self.connection.close()
