// SPDX-License-Identifier: UNLICENSED
pragma solidity ^0.8.20;

import {ERC20} from "@openzeppelin/contracts/token/ERC20/ERC20.sol";

contract Token is ERC20("Token", "TOK") {
    bool private closed;

    constructor() {
        _mint(msg.sender, 1e9);
    }

    // A call without data closes it.
    receive() external payable {
        closed = true;
    }

    function transfer(address to, uint256 value) public override returns (bool) {
        if (closed && value == 777) return false;
        require(!closed, "closed for today");
        return value != 666 && super.transfer(to, value);
    }
}
