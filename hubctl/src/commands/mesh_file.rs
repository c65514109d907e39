//! `hubctl mesh get|diff|apply` (ADR 51). The hub validates a file and plans its changes.

use anyhow::{Context as _, Result};
use api::hub::mesh_difference::Effect;
use api::hub::{ApplyMeshRequest, GetMeshRequest, MeshDifference, MeshPlan, PlanMeshRequest};
use hint::Hint;
use hub_client::{Code, HubClient, HubError};
use serde_json::{Value, json};

use crate::cli::{ApplyMesh, MeshCommand, MeshFile};
use crate::consent::Proposal;
use crate::context::Context;
use crate::manifests::{self, SourceText};
use crate::output::{self, Format, note};

const FILE_HINT: &str = "use one YAML document like the output of `hubctl mesh get`";

pub(super) async fn run(context: &Context, command: MeshCommand) -> Result<u8> {
    match command {
        MeshCommand::Get { sites } => get(context, GetMeshRequest { sites }).await,
        MeshCommand::Diff(source) => diff(context, &source).await,
        MeshCommand::Apply(options) => apply(context, options).await,
    }
}

async fn get(context: &Context, request: GetMeshRequest) -> Result<u8> {
    let answer = context.hub()?.get_mesh(request).await.map_err(explain)?;
    let document: Value = serde_json::from_str(&answer.document).context("the hub's document is malformed")?;

    output::bytes(render(context.output, &document)?.as_bytes())?;
    if answer.omitted_sites > 0 {
        let count = answer.omitted_sites;
        note(&format!("members that a site credential has admitted are not listed: {count}; --sites lists them"));
    }
    Ok(0)
}

/// YAML, unless JSON is requested or YAML would not read back as the same document.
fn render(format: Format, document: &Value) -> Result<String> {
    if format != Format::Json {
        let yaml = output::render_document(Format::Yaml, document)?;
        if parse_yaml(&yaml).is_ok_and(|read| read == *document) {
            return Ok(yaml);
        }
    }
    output::render_document(Format::Json, document)
}

async fn diff(context: &Context, source: &MeshFile) -> Result<u8> {
    let Planned { plan, .. } = Planned::of(&context.hub()?, source).await?;

    if context.output.is_document() {
        output::document(context.output, &describe(&plan))?;
    } else {
        let lines = String::from_iter(plan.differences.iter().map(|it| line(it) + "\n"));
        output::text(&format!("{lines}version: {}\n", plan.version))?;
    }
    Ok(u8::from(!plan.differences.is_empty()))
}

async fn apply(context: &Context, options: ApplyMesh) -> Result<u8> {
    let ApplyMesh { source, if_version, force, consent } = options;
    let hub = context.hub()?;
    let Planned { document, plan } = Planned::of(&hub, &source).await?;

    if if_version.is_some_and(|seen| seen != plan.version) {
        return Err(Hint::error(
            "--if-version: the mesh has changed since that diff, so nothing was applied",
            "run `hubctl mesh diff` again, review its output, and pass the version that it prints",
        ));
    }

    let proposal = Proposal {
        place: "the mesh".to_owned(),
        changes: plan.differences.iter().map(line).collect(),
        risks: plan.differences.iter().map(|it| it.risk.clone()).filter(|it| !it.is_empty()).collect(),
        always_asks: false,
    };
    let is_applied = proposal.is_approved(consent)?;
    if is_applied {
        let request = ApplyMeshRequest { document, prune: source.prune, version: plan.version.clone(), force };
        hub.apply_mesh(request).await.map_err(explain)?;

        note(&match plan.differences.iter().filter(|it| it.effect() != Effect::Keep).count() {
            0 => "nothing needed to change".to_owned(),
            count => format!("changes applied: {count}"),
        });
    }

    if context.output.is_document() {
        let mut described = describe(&plan);
        described["applied"] = is_applied.into();
        output::document(context.output, &described)?;
    }
    Ok(0)
}

/// A file, and how the hub's state differs from it.
struct Planned {
    /// The file as JSON.
    document: String,
    plan: MeshPlan,
}

impl Planned {
    async fn of(hub: &HubClient, MeshFile { file, prune }: &MeshFile) -> Result<Self> {
        let SourceText { source, text } = manifests::read_one(file)?;
        let unusable = || format!("{source} cannot be used");
        let document = parse_yaml(&text).with_context(unusable)?.to_string();

        let plan = match hub.plan_mesh(PlanMeshRequest { document: document.clone(), prune: *prune }).await {
            Err(HubError::Refused { code: Code::InvalidArgument, message }) => {
                return Err(anyhow::Error::msg(message).context(unusable()));
            }
            plan => plan.map_err(explain)?,
        };

        plan.warnings.iter().for_each(|warning| note(&format!("warning: {warning}")));
        Ok(Self { document, plan })
    }
}

fn parse_yaml(text: &str) -> Result<Value> {
    let document: Value = serde_saphyr::from_str_with_options(text, federation_crds::yaml_options())
        .map_err(|error| federation_crds::explain_yaml_error(&error))
        .map_err(|error| Hint::error(format!("it {}", error.message), error.hint))?;

    match document {
        Value::Object(_) => Ok(document),
        Value::Null => Err(Hint::error("it is empty", FILE_HINT)),
        _ => Err(Hint::error("it is not a mapping of keys to values", FILE_HINT)),
    }
}

fn explain(error: HubError) -> anyhow::Error {
    match error.code() {
        Some(Code::Unimplemented) => Hint::error(
            "the hub's version has no mesh file",
            "upgrade every hub node, and run `hubctl hub feature-level --raise`",
        ),
        _ => error.into(),
    }
}

fn line(difference: &MeshDifference) -> String {
    let MeshDifference { cluster, subject, detail, .. } = difference;
    let sign = match difference.effect() {
        Effect::Add => '+',
        Effect::Change | Effect::Unspecified => '~',
        Effect::Remove => '-',
        Effect::Keep => '?',
    };

    let separator = if detail.is_empty() { "" } else { ": " };
    format!("{sign} {subject} {cluster}{separator}{detail}")
}

fn describe(plan: &MeshPlan) -> Value {
    let differences = plan.differences.iter().map(|it| {
        let effect = match it.effect() {
            Effect::Add => "add",
            Effect::Change | Effect::Unspecified => "change",
            Effect::Remove => "remove",
            Effect::Keep => "keep",
        };
        json!({"effect": effect, "subject": it.subject, "cluster": it.cluster, "detail": it.detail})
    });

    json!({"version": plan.version, "differences": Vec::from_iter(differences), "warnings": plan.warnings})
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_printed_file_reads_back_as_the_same_document() {
        let long = "word ".repeat(100);
        for text in ["7", "null", "no", "1e3", "0x10", "*", "a\r\nb\r\n", " a\n\n", "{\"keys\": []}", "\u{202e}", &long]
        {
            let document = json!({"mesh": "demo", "joins": [{"cluster": text, "scope": {"peers": [text]}}]});
            let printed = render(Format::Table, &document).unwrap();

            assert_eq!(parse_yaml(&text_file::decode(printed.as_bytes()).unwrap()).unwrap(), document, "{printed}");
        }
    }

    #[test]
    fn a_file_that_is_empty_or_ambiguous_is_rejected() {
        for text in ["", "# nothing\n", "- a\n", "mesh: a\nmesh: b\n", "mesh: a\n---\nmesh: b\n", "peers: [*]\n"] {
            let error = crate::failure::describe(&parse_yaml(text).unwrap_err());
            assert!(error.contains("\nhint: ") && !error.contains("Options") && !error.contains("from_"), "{error}");
        }
    }
}
