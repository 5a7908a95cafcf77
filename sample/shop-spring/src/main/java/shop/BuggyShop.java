package shop;

import org.springframework.context.annotation.Profile;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/** A shop with three concurrency bugs. {@link FixedShop} fixes them. */
/** zh-cn 含有三个并发缺陷的商店服务，修复方法见 {@link FixedShop}。 */
@Service
@Profile("buggy")
public class BuggyShop implements Shop {
    private final JdbcTemplate db;
    private final RedisLocks locks;

    BuggyShop(JdbcTemplate db, RedisLocks locks) {
        this.db = db;
        this.locks = locks;
    }

    // Bug: two transactions can read the same stock, and then one update overwrites the other.
    // zh-cn 缺陷：两个事务可能读到相同的库存，随后一次更新会覆盖另一次。
    @Override
    @Transactional
    public void placeOrder(String product, String customer) {
        int stock = db.queryForObject("SELECT stock FROM product WHERE id = ?", Integer.class, product);
        if (stock == 0) {
            throw new ConflictException("The product is out of stock.");
        }
        db.update("UPDATE product SET stock = ? WHERE id = ?", stock - 1, product);
        db.update("INSERT INTO orders (product, customer) VALUES (?, ?)", product, customer);
    }

    // Bug: Spring commits after this method returns, so the lock's next holder can read the old stock.
    // zh-cn 缺陷：Spring 在方法返回后才提交事务，锁的下一个持有者可能读到旧库存。
    @Override
    @Transactional
    public void placeFlashSaleOrder(String product, String customer) {
        var lock = locks.acquire("lock:product:" + product);
        try {
            int stock = db.queryForObject("SELECT stock FROM product WHERE id = ?", Integer.class, product);
            if (stock == 0) {
                throw new ConflictException("The product is out of stock.");
            }
            db.update("UPDATE product SET stock = ? WHERE id = ?", stock - 1, product);
            db.update("INSERT INTO orders (product, customer) VALUES (?, ?)", product, customer);
        } finally {
            locks.release(lock);
        }
    }

    // Bug: two transactions can both find no coupon, and then both insert one.
    // zh-cn 缺陷：两个事务可能都查不到优惠券，于是各插入一张。
    @Override
    @Transactional
    public void issueCoupon(String customer) {
        if (!db.queryForList("SELECT id FROM coupon WHERE customer = ?", customer).isEmpty()) {
            throw new ConflictException("The customer already has a coupon.");
        }
        db.update("INSERT INTO coupon (customer) VALUES (?)", customer);
    }
}
