//! References between objects, and the grants that allow them across namespaces.

use crate::message::message;

message! {
    /// A reference to another object. The field that holds it decides the defaults of group and kind.
    struct Reference {
        /// The API group; empty for the core group.
        group: String,
        /// The kind.
        kind: Option<String>,
        /// The name.
        required name: String,
        /// The namespace, if it is not that of the referring object.
        namespace: Option<String>,
    }

    /// Lets objects of other namespaces refer to objects of the grant's namespace.
    struct ReferenceGrantSpec {
        /// Who may refer.
        #[schemars(length(max = 16))]
        required from: Vec<GrantFrom>,
        /// What they may refer to.
        #[schemars(length(max = 16))]
        required to: Vec<GrantTo>,
    }

    /// The objects of one kind in one namespace.
    struct GrantFrom {
        /// The API group.
        required group: String,
        /// The kind.
        required kind: String,
        /// The namespace.
        required namespace: String,
    }

    /// Objects of one kind in the grant's namespace.
    struct GrantTo {
        /// The API group; empty for the core group.
        required group: String,
        /// The kind.
        required kind: String,
        /// One object; without it, all of the kind.
        name: Option<String>,
    }
}
