//! Describes Prometheus and Grafana, with the rules and dashboards of `deploy/`.

use ganglion_base::exit::Failure;
use serde_json::{Value, json};

use super::container::{Container, METRICS_PORT, Profile};
use super::output::Output;
use super::{Target, yaml};
use crate::prometheus::ALERTING_FILES;

macro_rules! shipped {
    ($path:literal) => {
        include_str!(concat!("../../../../deploy/", $path))
    };
}

/// Each file's directory in `config/`, its name and its contents.
const GRAFANA_FILES: [(&str, &str, &str); 6] = [
    ("datasources", "prometheus.yml", shipped!("grafana/provisioning/datasources/prometheus.yml")),
    ("providers", "ganglion.yml", shipped!("grafana/provisioning/dashboards/ganglion.yml")),
    ("dashboards", "network.json", shipped!("grafana/dashboards/network.json")),
    ("dashboards", "node.json", shipped!("grafana/dashboards/node.json")),
    ("dashboards", "overview.json", shipped!("grafana/dashboards/overview.json")),
    ("dashboards", "subnet.json", shipped!("grafana/dashboards/subnet.json")),
];

/// DNS names of nodes that join later: the Service of the overlay `join`, and the service of
/// `deploy/join/compose.yaml`.
const JOINED_HOSTS: [&str; 2] = ["ganglion", "node"];

pub(super) fn containers(
    out: &Output,
    engine: Target,
    nodes: &[Container],
) -> Result<[Container; 2], Failure> {
    // No container runs Alertmanager: its host name may already be a node's, and scripts rely on
    // the list of containers. Its configuration is there for an operator who adds one.
    for (name, text) in ALERTING_FILES {
        out.config("prometheus", name, text)?;
    }
    out.config("prometheus", "heartbeat.yml", shipped!("prometheus/heartbeat.yml"))?;
    for (group, name, text) in GRAFANA_FILES {
        // Minify JSON, because `kubectl apply` copies a ConfigMap into an annotation of at most 256
        // KiB.
        let compact = serde_json::from_str::<Value>(text).map(|json| json.to_string());
        out.config(group, name, compact.as_deref().unwrap_or(text))?;
    }
    // With the label `listed`, deleting a target ends its page.
    let target = |Container { host, .. }: &Container| json!({"targets": [format!("{host}:{METRICS_PORT}")], "labels": {"instance": host, "listed": "true"}});
    let targets: Vec<_> = nodes.iter().map(target).collect();
    let joined: Vec<_> = JOINED_HOSTS
        .into_iter()
        .filter(|name| nodes.iter().all(|node| node.host != *name))
        .map(|name| match engine {
            Target::Compose => json!({"names": [name], "type": "A", "port": METRICS_PORT}),
            // A pod keeps its name but not its address, and the old address would count as down.
            Target::Kubernetes => json!({"names": [format!("_metrics._tcp.{name}")]}),
        })
        .collect();
    let settings = json!({
        "global": {"scrape_interval": "5s", "evaluation_interval": "5s"},
        "rule_files": ["rules.yml", "heartbeat.yml"],
        "scrape_configs": [{"job_name": "ganglion", "static_configs": targets, "dns_sd_configs": joined}],
    });
    out.config("prometheus", "prometheus.yml", &yaml::document(&settings))?;
    Ok([prometheus(), grafana()])
}

fn prometheus() -> Container {
    let args = [
        "--config.file=/etc/prometheus/prometheus.yml",
        "--storage.tsdb.path=/prometheus",
        "--storage.tsdb.retention.time=7d",
    ];
    Container {
        host: "prometheus".into(),
        image: "docker.io/prom/prometheus:v3.17.0".into(),
        args: args.map(String::from).into(),
        ports: vec![("http", 9_090)],
        published: Some(("PROMETHEUS_PORT", 9_090)),
        ready: Some("/-/ready".into()),
        configs: vec![("prometheus", "/etc/prometheus")],
        data: Some("/prometheus"),
        profile: Profile::User(65_534),
        ..Container::default()
    }
}

fn grafana() -> Container {
    let env = [
        ("GF_ANALYTICS_REPORTING_ENABLED", "false"),
        ("GF_ANALYTICS_CHECK_FOR_UPDATES", "false"),
        // An update of the bundled Prometheus plugin fails on a read-only file system, and leaves
        // Grafana without it.
        ("GF_PLUGINS_PREINSTALL_AUTO_UPDATE", "false"),
        ("GF_AUTH_ANONYMOUS_ENABLED", "true"),
        ("GF_AUTH_ANONYMOUS_ORG_ROLE", "Viewer"),
        ("GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH", "/etc/grafana/dashboards/overview.json"),
    ];
    Container {
        host: "grafana".into(),
        image: "docker.io/grafana/grafana:13.4.1".into(),
        env: env.map(|(name, value)| (name.into(), value.into())).into(),
        ports: vec![("http", 3_000)],
        published: Some(("GRAFANA_PORT", 3_000)),
        ready: Some("/api/health".into()),
        configs: vec![
            ("datasources", "/etc/grafana/provisioning/datasources"),
            ("providers", "/etc/grafana/provisioning/dashboards"),
            ("dashboards", "/etc/grafana/dashboards"),
        ],
        data: Some("/var/lib/grafana"),
        profile: Profile::User(472),
        ..Container::default()
    }
}
