import com.mysql.cj.jdbc.JdbcConnection;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.json.JSONObject;

// One Connector/J connection. `update` returns the number of changed rows, and `query` returns the rows.
// A row omits its NULL columns.
//zh-cn 一个 Connector/J 连接。`update` 返回改动的行数，`query` 返回查到的行。值为 NULL 的列不会出现在行中。
record Session(Connection jdbc) {
    int update(String sql, Object... values) throws SQLException {
        try (PreparedStatement statement = prepare(sql, values)) {
            return statement.executeUpdate();
        }
    }

    List<JSONObject> query(String sql, Object... values) throws SQLException {
        try (PreparedStatement statement = prepare(sql, values); ResultSet result = statement.executeQuery()) {
            ResultSetMetaData columns = result.getMetaData();
            List<JSONObject> rows = new ArrayList<>();
            while (result.next()) {
                JSONObject row = new JSONObject();
                for (int i = 1; i <= columns.getColumnCount(); i++) {
                    row.put(columns.getColumnLabel(i), result.getObject(i));
                }
                rows.add(row);
            }
            return rows;
        }
    }

    private PreparedStatement prepare(String sql, Object[] values) throws SQLException {
        PreparedStatement statement = jdbc.prepareStatement(sql);
        for (int i = 0; i < values.length; i++) {
            statement.setObject(i + 1, values[i]);
        }
        return statement;
    }
}

interface Work<T> {
    T in(Session session) throws Exception;
}

// A connection pool. `session` gives its callback a dedicated connection, and closes that connection
// if the callback leaves a transaction open. `update` and `query` use any available connection.
//zh-cn 连接池。`session` 为回调提供一个独占的连接；如果回调返回时事务仍未结束，就关闭该连接。
//zh-cn `update` 和 `query` 使用任意一个空闲连接。
static class Database {
    private final String url;
    private final Queue<Connection> idle = new ConcurrentLinkedQueue<>();

    Database(String name) {
        url = System.getenv(name + "_JDBC_URL");
        try {
            // Load the driver before the first request arrives.
            //zh-cn 在第一个请求到达之前加载驱动。
            idle.add(DriverManager.getConnection(url));
        } catch (SQLException error) {
            System.err.println(error);
        }
    }

    <T> T session(Work<T> work) throws Exception {
        Connection connection = borrow();
        try {
            return work.in(new Session(connection));
        } finally {
            giveBack(connection);
        }
    }

    int update(String sql, Object... values) throws Exception {
        return session(session -> session.update(sql, values));
    }

    List<JSONObject> query(String sql, Object... values) throws Exception {
        return session(session -> session.query(sql, values));
    }

    private Connection borrow() throws SQLException {
        for (Connection connection = idle.poll(); connection != null; connection = idle.poll()) {
            if (connection.isValid(0)) {
                return connection;
            }
            connection.abort(Runnable::run);
        }
        return DriverManager.getConnection(url);
    }

    private void giveBack(Connection connection) throws SQLException {
        if (connection.isClosed()) {
            return;
        }
        if (connection.unwrap(JdbcConnection.class).getSession().getServerSession().inTransactionOnServer()) {
            connection.abort(Runnable::run);
        } else {
            idle.add(connection);
        }
    }
}
