//! The documents and queries of the admin listeners, shared by the servers, `hubctl` and the console.
