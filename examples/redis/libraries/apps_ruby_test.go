package libraries_test

var rubyApplications []*application
