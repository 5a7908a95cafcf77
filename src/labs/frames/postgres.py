import os
from contextlib import contextmanager, suppress

import psycopg
from psycopg.rows import dict_row


# Connections of psycopg (pip install "psycopg[binary]"). `execute` returns a cursor: rowcount, fetchone(), fetchall().
#zh-cn psycopg 的连接（先 pip install "psycopg[binary]"）。`execute` 返回游标：rowcount、fetchone()、fetchall()。
class Database:
    def __init__(self, name):
        self.name, self.idle = name, []
        with suppress(KeyError, psycopg.Error):
            self.idle.append(self.connect())

    def connect(self):
        return psycopg.connect(os.environ[f"{self.name}_URL"], autocommit=True, row_factory=dict_row)

    @contextmanager
    def session(self):
        try:
            connection = self.idle.pop()
        except IndexError:
            connection = self.connect()
        try:
            yield connection
        finally:
            if connection.info.transaction_status.name == "IDLE":
                self.idle.append(connection)
            else:
                connection.close()

    @contextmanager
    def transaction(self):
        with self.session() as connection, connection.transaction():
            yield connection

    def execute(self, statement, values=None):
        with self.session() as connection:
            return connection.execute(statement, values)
