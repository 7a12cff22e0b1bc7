using System.Reflection;
using System.Text.RegularExpressions;
using ArchUnitNET.Loader;

namespace ClusterMonitor.Architecture.Tests;

/// <summary>Checks the dependencies between the folders of each program, based on the compiled assemblies.</summary>
public sealed class LayeringTests
{
    private const string RootNamespace = "ClusterMonitor.";

    /// <summary>Each layer and the layers that it may use, which must be listed before it. A layer includes its subfolders.</summary>
    private static readonly (string Layer, string Uses)[] Layers =
    [
        ("NodeAgent.Helper", ""),
        ("NodeAgent.Actions", "Helper"),
        ("NodeAgent.Collectors", "Helper"),
        ("NodeAgent.Snmp", "Collectors"),
        ("NodeAgent.Checks", "Collectors Snmp"),
        ("NodeAgent.Profile", "Collectors"),
        ("NodeAgent.Buffering", "Profile"),
        ("NodeAgent.Changes", "Collectors"),
        ("NodeAgent.Sampling", "Actions Collectors Checks Profile Buffering"),
        ("NodeAgent.Uplink", "Changes Actions Collectors Checks Profile Buffering Sampling"),
        ("NodeAgent.Host", "Collectors Profile Buffering Sampling Uplink"),
        ("NodeAgent.Cli", "Helper Actions Collectors Checks Profile Buffering Sampling Host"),
        ("Seed.Common", ""),
        ("Seed.Supervision", "Common"),
        ("Seed.Outbound", ""),
        ("Seed.PromQL", ""),
        ("Seed.Storage", ""),
        ("Seed.Storage.Legacy", ""),
        ("Seed.Auth", ""),
        ("Seed.Audit", "Common Storage Auth"),
        ("Seed.Configuration.Store", "Common Storage Auth"),
        ("Seed.Configuration.Shared", "Common Storage Auth Configuration.Store"),
        ("Seed.Clustering.Replication", "Common Audit Configuration.Store"),
        ("Seed.Auth.Accounts", "Auth Configuration.Store"),
        ("Seed.Maintenance", "Common"),
        ("Seed.Metrics", "Common PromQL Storage"),
        ("Seed.Notifications", "Common Outbound"),
        ("Seed.Storage.Journal", "Common Storage"),
        ("Seed.Membership", "Common Storage.Journal"),
        ("Seed.Nodes", "Common Storage Metrics"),
        ("Seed.Fleet", "Common Metrics Membership"),
        ("Seed.Retirement", "Common Metrics Membership Fleet"),
        ("Seed.Changes", "Common Metrics Nodes Fleet"),
        ("Seed.Alerts", "Changes Common Storage.Legacy Maintenance Metrics Notifications PromQL Storage.Journal Configuration.Store"),
        ("Seed.Outputs", "Common Outbound Storage Notifications Auth Configuration.Store Configuration.Shared"),
        ("Seed.Pushes", "Auth Auth.Accounts Configuration.Store"),
        ("Seed.Checks", "Common Storage.Journal Alerts Membership Configuration.Store Pushes"),
        ("Seed.Reports", "Common Metrics Notifications Alerts"),
        ("Seed.Boards", "Common PromQL Alerts"),
        ("Seed.Actions", "Common Nodes Fleet Audit"),
        ("Seed.Api", "Boards Changes Common PromQL Storage Auth Audit Metrics Alerts Membership Nodes Fleet Actions Configuration.Store"),
        ("Seed.Certificates", "Common Storage Auth Nodes Api"),
        ("Seed.Installation", "Common Certificates"),
        ("Seed.Expiry", "Common Auth.Accounts Certificates Configuration.Store"),
        ("Seed.Clustering.Sharding", "Common Storage Storage.Journal Metrics Membership Nodes Fleet"),
        ("Seed.Configuration", "Common Maintenance Notifications Alerts Certificates Storage Auth Auth.Accounts "
            + "Configuration.Store Checks Metrics PromQL Boards Pushes"),
        ("Seed.Web", "Common Outbound PromQL Notifications Storage Storage.Legacy Auth Audit Auth.Accounts "
            + "Configuration.Store Reports Configuration Configuration.Shared Pushes"),
        ("Seed.Storage.Backup", "Common Storage Metrics Certificates Clustering.Sharding Audit Configuration.Store"),
        ("Seed.Startup", "Changes Common Storage Auth Clustering.Replication Metrics Notifications Storage.Journal Alerts Membership Nodes "
            + "Outputs Certificates Checks Fleet Reports Clustering.Sharding Configuration Web Api Storage.Backup "
            + "Configuration.Store Audit Auth.Accounts Configuration.Shared Pushes Retirement Expiry Supervision Installation"),
        ("Seed.Cli", "Common Outbound Storage Auth Notifications Alerts Outputs Certificates Checks Fleet Reports Clustering.Sharding "
            + "Configuration Web Api Storage.Backup Startup Configuration.Store Audit Auth.Accounts Configuration.Shared Installation"),
        ("Tui.Rendering", ""),
        ("Tui.Widgets", "Rendering"),
        ("Tui.Fleet", "Rendering Widgets"),
        ("Tui.State", "Rendering Widgets Fleet"),
        ("Tui.Connection", "State"),
        ("Tui.Forms", "Rendering Widgets Fleet State"),
        ("Tui.TimeTravel", "Rendering Widgets State"),
        ("Tui.Views", "Rendering Widgets Fleet State Forms TimeTravel"),
        ("Tui.Terminal", "Rendering Widgets State Connection Forms Views"),
        ("Tui.Commands", "Rendering Widgets Fleet State Connection Forms Views Terminal"),
    ];

    private static readonly ArchUnitNET.Domain.Architecture Assemblies = new ArchLoader()
        .LoadAssemblies([.. new[] { "Seed", "NodeAgent", "Tui", "ClusterMonitor.Client" }.Select(Assembly.Load)])
        .Build();

    private static readonly (string Source, string Target)[] Dependencies =
    [
        .. Assemblies.Types
            .SelectMany(type => type.Dependencies, (type, dependency) => (Source: type, dependency.Target))
            .Where(d => !d.Target.IsGenericParameter) // ArchUnitNET attributes these to an arbitrary type with the same parameter name
            .Select(d => (d.Source.FullName, d.Target.FullName))
            .Distinct(),
    ];

    [Fact]
    public void Layers_have_no_cycles() => Violations.AssertNone(
        from row in Layers.Index()
        from used in GetAllowedLayers(row.Item.Layer)
        where !Layers[..row.Index].Any(earlier => earlier.Layer == used)
        select $"{row.Item.Layer} uses {used}, which is not listed before it");

    [Fact]
    public void Every_folder_belongs_to_a_layer() => Violations.AssertNone(
        from file in Repository.Sources
        let parts = file.Split('/')
        where parts.Length > 2 && Layers.Any(row => row.Layer.StartsWith(parts[0] + ".", StringComparison.Ordinal))
        where FindLayer(RootNamespace + file.Replace('/', '.')) is null
        select file);

    [Fact]
    public void Layers_use_only_their_allowed_dependencies() => Violations.AssertNone(
        from dependency in Dependencies
        let source = FindLayer(dependency.Source)
        let target = FindLayer(dependency.Target)
        where source is not null && target is not null && source != target && GetProgram(source) == GetProgram(target)
        where !GetAllowedLayers(source).Contains(target)
        select $"{source} may not use {target}: {dependency.Source} -> {dependency.Target}");

    [Fact]
    public void Every_allowed_dependency_is_used()
    {
        var used = Dependencies.Select(d => (FindLayer(d.Source), FindLayer(d.Target))).ToHashSet();
        Violations.AssertNone(
            from row in Layers
            from target in GetAllowedLayers(row.Layer)
            where !used.Contains((row.Layer, target))
            select $"{row.Layer} does not use {target}");
    }

    [Fact]
    public void Namespaces_follow_folders() => Violations.AssertNone(
        from file in Repository.Sources
        let declared = Regex.Match(Repository.Read(file), @"^namespace (?<name>[\w.]+);", RegexOptions.Multiline)
        let folder = Path.GetDirectoryName(file)!.Replace("tests/", "").Replace('/', '.')
        let expected = folder.StartsWith("hocon", StringComparison.OrdinalIgnoreCase) ? "H" + folder[1..] : RootNamespace + folder
        where declared.Success && !declared.Groups["name"].Value.Equals(expected, StringComparison.OrdinalIgnoreCase)
        select $"{file} must be in the namespace {expected}");

    [Fact]
    public void Only_the_embedded_dashboard_and_the_command_line_of_the_seed_use_Tui() => Violations.AssertNone(
        from dependency in Dependencies
        where IsIn(dependency.Source, "Seed") && IsIn(dependency.Target, "Tui") && !IsIn(dependency.Source, "Seed.Cli")
        where dependency.Source.Split('+', '/')[0] != "ClusterMonitor.Seed.Startup.EmbeddedDashboard"
        select $"{dependency.Source} -> {dependency.Target}");

    [Fact]
    public void Client_does_not_use_UI_libraries() => Violations.AssertNone(
        from dependency in Dependencies
        where IsIn(dependency.Source, "Client")
        where IsIn(dependency.Target, "Tui") || dependency.Target.StartsWith("Terminal.Gui", StringComparison.Ordinal)
        select $"{dependency.Source} -> {dependency.Target}");

    private static bool IsIn(string typeName, string layer) => typeName.StartsWith($"{RootNamespace}{layer}.", StringComparison.Ordinal);

    private static string? FindLayer(string typeName) =>
        Layers.Select(row => row.Layer).Where(layer => IsIn(typeName, layer)).MaxBy(layer => layer.Length);

    private static string GetProgram(string layer) => layer.Split('.')[0];

    private static IEnumerable<string> GetAllowedLayers(string layer) => Layers.Single(row => row.Layer == layer).Uses
        .Split(' ', StringSplitOptions.RemoveEmptyEntries)
        .Select(name => $"{GetProgram(layer)}.{name}");
}
