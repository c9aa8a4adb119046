package libraries

var goLibraries = []Library{}
