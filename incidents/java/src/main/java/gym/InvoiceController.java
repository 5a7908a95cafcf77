package gym;

import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

@RestController
public class InvoiceController {
    record Payment(int id, String status) {}

    private final InvoiceService invoices;

    InvoiceController(InvoiceService invoices) {
        this.invoices = invoices;
    }

    @PostMapping("/invoices/{id}/pay")
    Payment pay(@PathVariable int id) {
        invoices.pay(id);
        return new Payment(id, "paid");
    }

    @GetMapping("/invoices/{id}")
    InvoiceService.Statement show(@PathVariable int id) {
        return invoices.statementOf(id);
    }
}
