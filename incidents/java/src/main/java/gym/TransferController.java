package gym;

import java.util.Map;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

@RestController
public class TransferController {
    record TransferRequest(int from, int to, int credits) {}

    private final TransferService transfers;

    TransferController(TransferService transfers) {
        this.transfers = transfers;
    }

    @PostMapping("/transfers")
    @ResponseStatus(HttpStatus.CREATED)
    Map<String, Object> create(@RequestBody TransferRequest request) {
        if (request.from() == request.to() || request.credits() < 1) {
            var message = "Two members and a positive number of credits are required.";
            throw new ApiException(400, message);
        }
        return transfer(request.from(), request.to(), request.credits());
    }

    private Map<String, Object> transfer(int from, int to, int credits) {
        return transfers.record(from, to, credits);
    }
}
