package libraries_test

var goApplications []*application
