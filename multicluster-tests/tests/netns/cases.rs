//! The inputs in `cases/` that need network namespaces.

#[test]
fn what_users_brought_works() {
    multicluster_tests::require_netns();
    multicluster_tests::require_tool("h2load");
    multicluster_tests::assert_cases(true);
}
