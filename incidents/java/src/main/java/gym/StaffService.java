package gym;

import java.util.List;
import java.util.Map;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

@Service
public class StaffService {
    record Person(int id, int branchId, String name, String role) {}

    record Manager(int id, String name) {}

    private final JdbcClient db;

    StaffService(JdbcClient db) {
        this.db = db;
    }

    public List<Manager> managersOf(int branchId) {
        var sql = "SELECT id, name FROM staff WHERE branch_id = ? AND role = 'manager' ORDER BY id";
        return db.sql(sql).param(branchId).query(Manager.class).list();
    }

    @Transactional
    public Map<String, Object> stepDown(int id) {
        var person = db.sql("SELECT * FROM staff WHERE id = ?")
                .param(id).query(Person.class).single();
        db.sql("SELECT id FROM branch WHERE id = ? FOR UPDATE")
                .param(person.branchId()).query().singleValue();
        var managers = managersOf(person.branchId());
        if (managers.stream().noneMatch(manager -> manager.id() == id)) {
            throw new ApiException(409, "Only a manager can step down.");
        }
        if (managers.size() < 2) {
            throw new ApiException(409, "The branch has no other manager.");
        }
        return db.sql("UPDATE staff SET role = 'trainer' WHERE id = ? RETURNING id, name, role")
                .param(id).query().singleRow();
    }
}
