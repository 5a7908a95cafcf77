package gym;

import java.util.List;
import java.util.Map;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

@RestController
public class StaffController {
    private final StaffService staff;

    StaffController(StaffService staff) {
        this.staff = staff;
    }

    @PostMapping("/staff/{id}/step-down")
    Map<String, Object> stepDown(@PathVariable int id) {
        return staff.stepDown(id);
    }

    @GetMapping("/branches/{id}/managers")
    List<StaffService.Manager> managers(@PathVariable int id) {
        return staff.managersOf(id);
    }
}
