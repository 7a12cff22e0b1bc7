namespace ClusterMonitor.Hosting.Tests.Settings;

/// <summary>The reference config files serve as documentation, so they must be complete, commented and valid.</summary>
public sealed class ReferenceConfigTests
{
    /// <summary>The documented default of each setting.</summary>
    private static readonly Dictionary<string, string> ExpectedDefaults = new()
    {
        ["monitor.config"] = "",
        ["monitor.data"] = "./data",
        ["monitor.name"] = "",
        ["monitor.log.level"] = "info",
        ["monitor.log.file-size"] = "10 MiB",
        ["monitor.log.files"] = "5",
        ["monitor.cluster.down-after"] = "20s",
        ["monitor.cluster.retire-after"] = "1h",
        ["monitor.cluster.maximum-frame-size"] = "4 MiB",
        ["monitor.seed.host"] = "127.0.0.1",
        ["monitor.seed.mesh"] = "on",
        ["monitor.seed.public-host"] = "",
        ["monitor.seed.port"] = "4053",
        ["monitor.seed.headless"] = "off",
        ["monitor.seed.agent"] = "on",
        ["monitor.seed.history.keep-raw"] = "24h",
        ["monitor.seed.alerts.file"] = "",
        ["monitor.seed.history.keep-minutes"] = "30d",
        ["monitor.seed.history.keep-hours"] = "730d",
        ["monitor.seed.history.block-length"] = "10s",
        ["monitor.seed.history.compact-every"] = "1h",
        ["monitor.seed.history.compact-after"] = "6m",
        ["monitor.seed.history.shorten-after"] = "1d",
        ["monitor.seed.audit.retention"] = "400d",
        ["monitor.seed.backup.directory"] = "",
        ["monitor.seed.backup.every"] = "1d",
        ["monitor.seed.backup.keep"] = "7",
        ["monitor.seed.store"] = "",
        ["monitor.seed.storage.provider"] = "SQLite.MS",
        ["monitor.seed.storage.connection-string"] = "",
        ["monitor.agent.seeds"] = "[]",
        ["monitor.seed.web.enabled"] = "on",
        ["monitor.seed.web.host"] = "127.0.0.1",
        ["monitor.seed.web.port"] = "4080",
        ["monitor.seed.web.certificate"] = "",
        ["monitor.seed.web.key"] = "",
        ["monitor.seed.web.proxies"] = "[]",
        ["monitor.seed.web.address"] = "",
        ["monitor.seed.web.sign-in"] = "",
        ["monitor.seed.web.status-page.enabled"] = "off",
        ["monitor.seed.web.status-page.logo"] = "",
        ["monitor.seed.web.status-page.title"] = "Status",
        ["monitor.seed.web.status-page.groups"] = "",
        ["monitor.seed.outputs"] = "",
        ["monitor.agent.token"] = "",
        ["monitor.agent.detect-clones"] = "on",
        ["monitor.agent.disk-scan"] = "on",
        ["monitor.agent.host-metrics"] = "on",
        ["monitor.agent.kubernetes-node"] = "",
        ["monitor.agent.kubernetes-ignored-claims"] = "[]",
        ["monitor.agent.kubelet-port"] = "10250",
        ["monitor.agent.shared-series"] = "2000",
        ["monitor.agent.root"] = "/",
        ["monitor.agent.labels"] = "",
        ["monitor.agent.checks"] = "on",
        ["monitor.agent.commands"] = "",
        ["monitor.agent.jobs-socket"] = "/run/clustermonitor/jobs",
        ["monitor.agent.helper"] = "on",
        ["monitor.agent.actions"] = "",
        ["monitor.agent.applications"] = "on",
        ["monitor.agent.discovery"] = "on",
        ["monitor.agent.metrics"] =
            """["/etc/clustermonitor/metrics", "/var/lib/prometheus/node-exporter", "/var/lib/node_exporter/textfile_collector"]""",
        ["monitor.agent.metrics-textfiles"] = "[]",
        ["monitor.agent.metrics-socket"] = "/run/clustermonitor/metrics",
        ["monitor.dashboard.seed"] = "127.0.0.1:4053",
        ["monitor.dashboard.colors"] = "auto",
        ["monitor.dashboard.glyphs"] = "auto",
        ["monitor.dashboard.theme"] = "auto",
        ["monitor.dashboard.themes"] = "",
        ["monitor.dashboard.remember"] = "on",
        ["monitor.dashboard.mouse"] = "on",
    };

    public static TheoryData<string> Files() =>
        [.. Directory.GetFiles(Path.Combine(RepositoryPaths.Root, "hocon"), "*.conf").Select(f => Path.GetFileName(f))
            .Where(f => f is not ("rules.conf" or "boards.conf"))];

    [Fact]
    public void Every_setting_has_the_expected_default()
    {
        var actual = SettingsLoader.GetKeys().ToDictionary(
            k => k,
            k => SettingsLoader.ReferenceConfig.Find(k) is HoconScalar s ? s.Text : SettingsLoader.ReferenceConfig.Find(k)!.ToHocon());
        Assert.Equal(ExpectedDefaults.OrderBy(d => d.Key, StringComparer.Ordinal), actual.OrderBy(d => d.Key, StringComparer.Ordinal));
    }

    [Fact]
    public void Every_setting_has_a_unique_environment_variable() =>
        Assert.Equal(SettingsLoader.GetKeys().Count(), SettingsLoader.GetKeys().Select(SettingsLoader.GetEnvironmentVariableName).Distinct()
            .Count());

    [Theory]
    [MemberData(nameof(Files))]
    public void Every_setting_is_preceded_by_a_comment(string file)
    {
        var lines = File.ReadAllLines(Path.Combine(RepositoryPaths.Root, "hocon", file));
        for (var i = 0; i < lines.Length; i++)
        {
            var line = lines[i].Trim();
            var isSetting = line.Length > 0 && line[0] is not ('#' or '}') && !line.EndsWith('{');
            Assert.True(!isSetting || lines[i - 1].TrimStart().StartsWith('#'), $"hocon/{file}:{i + 1} has no comment above it");
        }
    }

    [Theory]
    [MemberData(nameof(Files))]
    public void Every_reference_file_loads_as_a_user_config(string file)
    {
        var path = Path.Combine(RepositoryPaths.Root, "hocon", file);
        var text = File.ReadAllText(path).Replace("config = \"\"", "", StringComparison.Ordinal); // Config files cannot set this key.
        using var folder = new TemporaryFolder();
        File.WriteAllText(folder.File(file), text);
        SettingsLoader.Load(new Dictionary<string, string> { ["MONITOR_CONFIG"] = folder.File(file) }, HoconObject.Empty);
    }
}
