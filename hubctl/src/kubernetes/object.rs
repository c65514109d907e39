//! An object of any kind, as it is sent to the API server and printed.

use anyhow::{Context as _, Result};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kube::Resource;
use kube::core::discovery::ApiResource;
use serde::Serialize;
use serde_json::Value;

/// An object and where the API server has its kind.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Object {
    pub(crate) resource: ApiResource,
    pub(crate) name: String,
    /// `None`: the kind belongs to the cluster.
    pub(crate) namespace: Option<String>,
    pub(crate) content: Value,
}

impl Object {
    /// The object of a typed one, which has a name and, if its kind is namespaced, a namespace.
    pub(crate) fn new<K>(object: &K) -> Result<Self>
    where
        K: Resource<DynamicType = ()> + Serialize,
    {
        let ObjectMeta { name, namespace, .. } = object.meta().clone();
        let resource = ApiResource::erase::<K>(&());
        let name = name.with_context(|| format!("a {} has no name", resource.kind))?;
        Ok(Self { resource, name, namespace, content: serde_json::to_value(object)? })
    }

    /// `Deployment agent`, as progress and errors name it.
    pub(crate) fn title(&self) -> String {
        format!("{} {}", self.resource.kind, self.name)
    }

    /// `Deployment isthmus-system/agent`.
    pub(crate) fn full_name(&self) -> String {
        match &self.namespace {
            Some(namespace) => format!("{} {namespace}/{}", self.resource.kind, self.name),
            None => self.title(),
        }
    }
}

/// All objects as one text of YAML documents, which `kubectl apply -f -` reads.
pub(crate) fn to_yaml(objects: &[Object]) -> Result<String> {
    let mut text = String::new();
    for object in objects {
        let document = serde_saphyr::to_string(&object.content)?;
        text.push_str("---\n");
        text.push_str(&document);
        if !document.ends_with('\n') {
            text.push('\n');
        }
    }
    Ok(text)
}
