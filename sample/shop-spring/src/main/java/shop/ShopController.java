package shop;

import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

@RestController
@ResponseStatus(HttpStatus.CREATED)
public class ShopController {
    record OrderRequest(String product, String customer) {}

    record CouponRequest(String customer) {}

    private final Shop shop;

    ShopController(Shop shop) {
        this.shop = shop;
    }

    @PostMapping("/orders")
    void placeOrder(@RequestBody OrderRequest request) {
        shop.placeOrder(request.product(), request.customer());
    }

    @PostMapping("/flash-sale/orders")
    void placeFlashSaleOrder(@RequestBody OrderRequest request) {
        shop.placeFlashSaleOrder(request.product(), request.customer());
    }

    @PostMapping("/coupons")
    void issueCoupon(@RequestBody CouponRequest request) {
        shop.issueCoupon(request.customer());
    }
}
