package shop;

/** The active Spring profile selects {@link BuggyShop} or {@link FixedShop}. */
/** zh-cn 由当前的 Spring profile 决定使用哪个实现。 */
public interface Shop {
    void placeOrder(String product, String customer);

    void placeFlashSaleOrder(String product, String customer);

    void issueCoupon(String customer);
}
