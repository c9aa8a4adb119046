package libraries_test

var javaApplications []*application
