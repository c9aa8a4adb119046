package libraries_test

var pythonApplications []*application
