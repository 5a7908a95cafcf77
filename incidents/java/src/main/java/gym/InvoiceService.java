package gym;

import java.util.List;
import java.util.Map;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;
import org.springframework.web.client.HttpServerErrorException;

@Service
public class InvoiceService {
    record Invoice(int id, int memberId, int cents, String status, int attempts, String provider) {}

    record Charge(String id, int cents) {}

    record Receipt(String chargeId, String provider) {}

    record Statement(int id, int cents, String status, List<Charge> charges) {}

    private static final List<String> PROVIDERS = List.of("alphapay", "betapay");

    private final JdbcClient db;
    private final Providers providers;

    InvoiceService(JdbcClient db, Providers providers) {
        this.db = db;
        this.providers = providers;
    }

    public void pay(int id) {
        var invoice = db.sql("UPDATE invoice SET attempts = attempts + 1 WHERE id = ? RETURNING *")
                .param(id).query(Invoice.class).single();
        if (!invoice.status().equals("paid")) {
            Receipt receipt = collect(invoice);
            db.sql("UPDATE invoice SET status = 'paid', provider = ?, charge_id = ? WHERE id = ?")
                    .params(receipt.provider(), receipt.chargeId(), id).update();
        }
    }

    public Statement statementOf(int id) {
        var invoice = db.sql("SELECT * FROM invoice WHERE id = ?")
                .param(id).query(Invoice.class).single();
        var charges = PROVIDERS.stream().flatMap(name -> chargesAt(name, id).stream()).toList();
        return new Statement(id, invoice.cents(), invoice.status(), charges);
    }

    private Receipt collect(Invoice invoice) {
        String provider = invoice.provider() == null ? PROVIDERS.get(0) : invoice.provider();
        try {
            return charge(invoice, provider);
        } catch (HttpServerErrorException.ServiceUnavailable error) {
            String backup = PROVIDERS.get(1);
            int updated = db.sql("UPDATE invoice SET provider = ? WHERE id = ? AND attempts = 1")
                    .params(backup, invoice.id()).update();
            if (updated == 0) {
                throw error;
            }
            return charge(invoice, backup);
        }
    }

    private Receipt charge(Invoice invoice, String provider) {
        var key = "invoice-" + invoice.id();
        var body = Map.of(
                "invoice", invoice.id(), "member", invoice.memberId(), "cents", invoice.cents());
        var charge = providers.post(provider, "/charges", key, body, Charge.class);
        return new Receipt(charge.id(), provider);
    }

    private List<Charge> chargesAt(String provider, int invoiceId) {
        return List.of(providers.get(provider, "/charges?invoice=" + invoiceId, Charge[].class));
    }
}
