//! The inputs in `cases/` that need no privileges.

#[test]
fn what_users_brought_works() {
    multicluster_tests::assert_cases(false);
}
