package libraries_test

var phpApplications []*application
