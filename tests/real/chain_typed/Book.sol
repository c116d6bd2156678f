// A contract with the parts of the ABI that an ERC-20 lacks.
pragma solidity ^0.8.20;

contract Book {
    struct Order {
        int24 tick;
        string[2] notes;
    }

    error TooLow(Order order, address sender);

    function last(Order[] memory orders) external view returns (Order memory order, uint8 count) {
        require(orders.length > 0, "the book is empty");
        order = orders[orders.length - 1];
        if (order.tick < -100) revert TooLow(order, msg.sender);
        order.tick *= 2;
        count = uint8(orders.length);
    }

    function fund() external payable returns (uint64) {
        return uint64(address(this).balance);
    }

    function fund(uint8 parts) external payable returns (uint256) {
        return msg.value / parts;
    }
}
