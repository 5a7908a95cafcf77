package shop;

import org.springframework.context.annotation.Profile;
import org.springframework.jdbc.core.DataClassRowMapper;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.RowMapper;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** The shop from {@link BuggyShop}, with its three bugs fixed. */
/** zh-cn 修复了 {@link BuggyShop} 中三个缺陷的商店服务。 */
@Service
@Profile("fixed")
public class FixedShop implements Shop {
    record Inventory(int stock, int version) {}

    private static final RowMapper<Inventory> INVENTORY = new DataClassRowMapper<>(Inventory.class);

    private final JdbcTemplate db;
    private final RedisLocks locks;
    private final TransactionTemplate transaction;

    FixedShop(JdbcTemplate db, RedisLocks locks, TransactionTemplate transaction) {
        this.db = db;
        this.locks = locks;
        this.transaction = transaction;
    }

    // FOR UPDATE locks the row until COMMIT. The update increments the version because the flash sale checks it.
    // zh-cn FOR UPDATE 会锁住该行直到 COMMIT。秒杀接口依赖版本号，所以这里的更新也要递增版本号。
    @Override
    @Transactional
    public void placeOrder(String product, String customer) {
        int stock = db.queryForObject("SELECT stock FROM product WHERE id = ? FOR UPDATE", Integer.class, product);
        if (stock == 0) {
            throw new ConflictException("The product is out of stock.");
        }
        db.update("UPDATE product SET stock = ?, version = version + 1 WHERE id = ?", stock - 1, product);
        db.update("INSERT INTO orders (product, customer) VALUES (?, ?)", product, customer);
    }

    // The lock is released after COMMIT. If its lease expires first, the version check rejects a stale update.
    // zh-cn 锁在 COMMIT 之后才释放。即使租约提前过期，版本号检查也会拒绝基于旧数据的更新。
    @Override
    public void placeFlashSaleOrder(String product, String customer) {
        var lock = locks.acquire("lock:product:" + product);
        try {
            transaction.executeWithoutResult(status -> sellWithVersionCheck(product, customer));
        } finally {
            locks.release(lock);
        }
    }

    private void sellWithVersionCheck(String product, String customer) {
        Inventory inventory = db.queryForObject("SELECT stock, version FROM product WHERE id = ?", INVENTORY, product);
        if (inventory.stock() == 0) {
            throw new ConflictException("The product is out of stock.");
        }
        int updated = db.update(
                "UPDATE product SET stock = ?, version = version + 1 WHERE id = ? AND version = ?",
                inventory.stock() - 1, product, inventory.version());
        if (updated == 0) {
            throw new ConflictException("Another order changed the stock.");
        }
        db.update("INSERT INTO orders (product, customer) VALUES (?, ?)", product, customer);
    }

    // There is no row to lock yet, so an advisory lock serializes each customer's requests until COMMIT.
    // zh-cn 此时还没有可以锁定的行，因此用咨询锁让同一顾客的请求串行执行，锁在 COMMIT 时释放。
    @Override
    @Transactional
    public void issueCoupon(String customer) {
        db.queryForList("SELECT pg_advisory_xact_lock(hashtext(?))", "coupon:" + customer);
        if (!db.queryForList("SELECT id FROM coupon WHERE customer = ?", customer).isEmpty()) {
            throw new ConflictException("The customer already has a coupon.");
        }
        db.update("INSERT INTO coupon (customer) VALUES (?)", customer);
    }
}
