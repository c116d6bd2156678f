[[embed::file(data, "a.txt")]];
