issue_CLIENT_CALLS := http_credentials
