"""The application in every pod: a backend, and a client that sends requests on command."""
