package gym;

import java.util.List;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

@RestController
public class LockerController {
    record RentalRequest(int member) {}

    record LockerView(int id, Integer renter, List<String> wristbands) {}

    private final LockerService lockers;

    LockerController(LockerService lockers) {
        this.lockers = lockers;
    }

    @PostMapping("/lockers/{id}/rental")
    @ResponseStatus(HttpStatus.CREATED)
    LockerService.Locker rent(@PathVariable int id, @RequestBody RentalRequest request) {
        return lockers.rent(id, request.member());
    }

    @GetMapping("/lockers/{id}")
    LockerView show(@PathVariable int id) {
        return new LockerView(id, lockers.find(id).renter(), lockers.wristbandsOf(id));
    }
}
