[app]
cells = front billing
instances = 3
config.page-size = 50
