package libraries

var javaLibraries = []Library{}
