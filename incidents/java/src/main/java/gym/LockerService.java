package gym;

import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;

@Service
public class LockerService {
    record Locker(int id, Integer renter) {}

    record Grant(String id, String wristband) {}

    private static final Logger LOG = LoggerFactory.getLogger(LockerService.class);

    private final JdbcClient db;
    private final Members members;
    private final Providers providers;

    LockerService(JdbcClient db, Members members, Providers providers) {
        this.db = db;
        this.members = members;
        this.providers = providers;
    }

    public Locker find(int id) {
        return db.sql("""
                SELECT id, member_id AS renter
                FROM locker LEFT JOIN locker_rental ON locker_id = id WHERE id = ?""")
                .param(id).query(Locker.class).single();
    }

    public List<String> wristbandsOf(int lockerId) {
        var grants = providers.get("doors", "/grants?locker=" + lockerId, Grant[].class);
        return List.of(grants).stream().map(Grant::wristband).toList();
    }

    public Locker rent(int lockerId, int memberId) {
        Member member = members.find(memberId);
        if (find(lockerId).renter() != null) {
            throw new ApiException(409, "This is already taken.");
        }
        db.sql("INSERT INTO locker_rental (locker_id, member_id) VALUES (?, ?)")
                .params(lockerId, memberId).update();
        activate(lockerId, member);
        return new Locker(lockerId, memberId);
    }

    public void activateRentals() {
        var due = db.sql("""
                SELECT locker_id AS id, member_id AS renter
                FROM locker_rental WHERE grant_id IS NULL""")
                .query(Locker.class).list();
        for (Locker locker : due) {
            activate(locker.id(), members.find(locker.renter()));
        }
    }

    private void activate(int lockerId, Member member) {
        try {
            db.sql("UPDATE locker_rental SET grant_id = ? WHERE locker_id = ?")
                    .params(grantAccess(lockerId, member).id(), lockerId).update();
        } catch (RuntimeException error) {
            LOG.warn("Locker {} is not active yet: {}", lockerId, error.getMessage());
        }
    }

    private Grant grantAccess(int lockerId, Member member) {
        var key = "locker-" + lockerId + "-" + member.id();
        var body = Map.of("locker", lockerId, "wristband", member.wristband());
        return providers.post("doors", "/grants", key, body, Grant.class);
    }
}
