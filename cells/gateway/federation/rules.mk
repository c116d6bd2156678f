# Pure: certificate, listing, policy, policy_text and envelope. cell-mesh is the command.
gateway_IMPURE += cell-mesh federation/border federation/export federation/federation federation/foreign_link federation/grant federation/partner federation/publish federation/rpc federation/scope federation/search federation/policy_file federation/sign
