[app]
cells = front services/billing
instances.front = 2
[env production]
servers = ssh://one.example.org ssh://ada@[::1]:2222
host = shop.example.org
acme = off
instances = 3
config.title = "a # b"
