[app]
cells = notes
instances = 3
