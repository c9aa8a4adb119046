package libraries

var rubyLibraries = []Library{}
