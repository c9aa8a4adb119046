package libraries_test

var nodeApplications []*application
