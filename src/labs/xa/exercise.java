import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.json.JSONObject;

class Exercise {
    // MariaDB's error number for an unknown branch ("Unknown XID"), from SQLException.getErrorCode().
    //zh-cn MariaDB 表示分支不存在（“Unknown XID”）的错误号，由 SQLException.getErrorCode() 返回。
    static final int ER_XAER_NOTA = 1397;

    static final Database ORDERS = new Database("ORDERS");
    static final Database ACCOUNTS = new Database("ACCOUNTS");

    record Order(String id, String customer, int amount) { }

    // An order's part in one database, and the connection that runs it.
    //zh-cn 订单在一个库中的分支，以及执行它的连接。
    record Branch(Session session, String xid, Work<Integer> work) { }

    static int insertOrder(Session session, Order order) throws SQLException {
        return session.update("INSERT INTO orders VALUES (?, ?, ?)", order.id(), order.customer(), order.amount());
    }

    static int takePayment(Session session, Order order) throws SQLException {
        session.update("UPDATE account SET balance = balance - ? WHERE owner = ?", order.amount(), order.customer());
        session.update("UPDATE account SET balance = balance + ? WHERE owner = 'shop'", order.amount());
        return session.update("INSERT INTO payments VALUES (?, ?, ?)", order.id(), order.customer(), order.amount());
    }

    static void prepare(Branch branch) throws Exception {
        Session session = branch.session();
        session.update("XA START " + branch.xid());
        try {
            branch.work().in(session);
        } finally {
            session.update("XA END " + branch.xid());
        }
        session.update("XA PREPARE " + branch.xid());
    }

    // Logs a decision unless one already exists, and returns whether the first decision was to commit.
    //zh-cn 如果还没有决定，就写入这个决定；返回最先写入的决定是否为提交。
    static boolean decide(String id, boolean commit) throws Exception {
        ORDERS.update("INSERT IGNORE INTO decisions VALUES (?, ?)", id, commit ? "commit" : "abort");
        JSONObject decision = ORDERS.query("SELECT outcome FROM decisions WHERE id = ?", id).get(0);
        return decision.getString("outcome").equals("commit");
    }

    // Commits or rolls back a branch. Returns false if the database reports the branch as unknown.
    //zh-cn 提交或回滚一个分支。如果数据库报告该分支不存在，则返回 false。
    static boolean end(Session session, String xid, boolean commit) throws SQLException {
        try {
            session.update((commit ? "XA COMMIT " : "XA ROLLBACK ") + xid);
            return true;
        } catch (SQLException error) {
            if (error.getErrorCode() != ER_XAER_NOTA) {
                throw error;
            }
            return false;
        }
    }

    static List<String> prepared(Database database) throws Exception {
        return database.query("XA RECOVER").stream().map(row -> {
            String data = row.get("data") instanceof byte[] bytes ? new String(bytes) : row.getString("data");
            int length = row.getInt("gtrid_length");
            return "'" + data.substring(0, length) + "','" + data.substring(length) + "'";
        }).toList();
    }

    static boolean runTwoPhases(String id, List<Branch> branches) throws Exception {
        boolean allPrepared = true;
        try {
            for (Branch branch : branches) {
                prepare(branch);
            }
        } catch (SQLException error) {
            allPrepared = false;
        }
        boolean commit = decide(id, allPrepared);
        for (Branch branch : branches) {
            try {
                end(branch.session(), branch.xid(), commit);
            } catch (SQLException error) {
                // If a database is unreachable, recovery resolves its branch later.
                //zh-cn 如果某个库无法访问，它的分支留给恢复流程处理。
                System.err.println(error);
            }
        }
        return commit;
    }

    static Object order(JSONObject request) throws Exception {
        Order order = new Order(request.getString("id"), request.getString("customer"), request.getInt("amount"));
        // Keep both connections open, so each branch is prepared and resolved on the same connection.
        //zh-cn 分支由哪个连接准备，就由哪个连接提交或回滚，所以两个连接都要保持到第二阶段结束。
        boolean committed = ORDERS.session(orders -> ACCOUNTS.session(accounts -> runTwoPhases(order.id(), List.of(
            new Branch(orders, "'%s','orders'".formatted(order.id()), session -> insertOrder(session, order)),
            new Branch(accounts, "'%s','accounts'".formatted(order.id()), session -> takePayment(session, order))))));
        return Map.of("outcome", committed ? "committed" : "aborted");
    }

    static Object recover(JSONObject request) throws Exception {
        for (Database database : List.of(ORDERS, ACCOUNTS)) {
            for (String xid : prepared(database)) {
                String id = xid.split("'")[1];
                boolean commit = decide(id, false);
                database.session(session -> end(session, xid, commit));
            }
        }
        return null;
    }

    public static void main(String[] args) {
        serve(Map.of("coordinator", Map.of("order", Exercise::order, "recover", Exercise::recover)));
    }

    //use mariadb service
}
