package gym;

import org.springframework.http.HttpStatus;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

@RestController
public class JobController {
    private final JdbcClient db;
    private final LockerService lockers;

    JobController(
            LockerService lockers,
            JdbcClient db) {
        this.db = db;
        this.lockers = lockers;
    }

    @PostMapping("/jobs/run")
    @ResponseStatus(HttpStatus.NO_CONTENT)
    void run() {
        db.sql("DELETE FROM notice WHERE created_at < now() - interval '30 days'").update();
        lockers.activateRentals();
    }
}
