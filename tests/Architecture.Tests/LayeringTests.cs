using System.Text.RegularExpressions;

namespace ClusterMonitor.Architecture.Tests;

/// <summary>Checks the dependencies between the folders of each program, based on the compiled assemblies.</summary>
public sealed class LayeringTests
{
    private const string RootNamespace = "ClusterMonitor.";

    /// <summary>The top-level folders of each program. A folder, including its subfolders, may use only those listed after it.</summary>
    private static readonly string[] Layers =
    [
        "Seed.Host",
        "Seed.Web",
        "Seed.Configuration",
        "Seed.Certificates",
        "Seed.Api",
        "Seed.Clustering",
        "Seed.Alerting",
        "Seed.Fleet",
        "Seed.History",
        "Seed.ControlPlane",
        "Seed.Storage",
        "Seed.PromQL",
        "Seed.Common",

        "NodeAgent.Cli",
        "NodeAgent.Host",
        "NodeAgent.Uplink",
        "NodeAgent.Sampling",
        "NodeAgent.Changes",
        "NodeAgent.Buffering",
        "NodeAgent.Profile",
        "NodeAgent.Checks",
        "NodeAgent.Snmp",
        "NodeAgent.Collectors",
        "NodeAgent.Actions",
        "NodeAgent.Helper",

        "Tui.Commands",
        "Tui.Terminal",
        "Tui.Views",
        "Tui.TimeTravel",
        "Tui.Forms",
        "Tui.Connection",
        "Tui.State",
        "Tui.Fleet",
        "Tui.Widgets",
        "Tui.Rendering",
    ];

    /// <summary>The folders of the alerting pipeline. A folder may use only those in later rows, and not its neighbors in a row.</summary>
    private static readonly string[][] AlertLayers =
    [
        ["Lifecycle", "Routing", "Delivery"],
        ["Suppressions", "Status"],
        ["State"],
    ];

    private static readonly (string Source, string Target)[] Dependencies =
        [.. new[] { "Seed", "NodeAgent", "Tui", "ClusterMonitor.Client" }.SelectMany(TypeDependencies.Read)];

    [Fact]
    public void Each_program_has_dependencies_between_its_layers() => Assert.Equal(
        ["NodeAgent", "Seed", "Tui"],
        Dependencies.Select(dependency => (Source: FindLayer(dependency.Source), Target: FindLayer(dependency.Target)))
            .Where(layers => layers.Source is not null && layers.Target is not null && layers.Source != layers.Target)
            .Select(layers => GetProgram(layers.Source!))
            .Distinct()
            .Order(StringComparer.Ordinal));

    [Fact]
    public void The_layers_are_the_top_level_folders_of_each_program()
    {
        var folders =
            from file in Repository.Sources
            let parts = file.Split('/')
            where parts.Length > 2 && Layers.Any(layer => GetProgram(layer) == parts[0])
            select $"{parts[0]}.{parts[1]}";
        Assert.Equal(Layers.Order(), folders.Distinct().Order());
    }

    [Fact]
    public void Each_layer_uses_only_the_layers_below_it() => Violations.AssertNone(
        from dependency in Dependencies
        let source = FindLayer(dependency.Source)
        let target = FindLayer(dependency.Target)
        where source is not null && target is not null && Array.IndexOf(Layers, target) < Array.IndexOf(Layers, source)
        select $"{source} may not use {target}: {dependency.Source} -> {dependency.Target}");

    [Fact]
    public void The_stages_of_alerting_do_not_use_each_other()
    {
        var folders = AlertLayers
            .SelectMany((row, level) => row.Select(name => (Name: $"Seed.Alerting.Alerts.{name}", Level: level)))
            .ToList();
        var dependencies = Dependencies.Where(dependency => IsIn(dependency.Source, "Seed.Alerting.Alerts")).ToList();

        Assert.All(folders, folder => Assert.Contains(dependencies, dependency => IsIn(dependency.Source, folder.Name)));
        Violations.AssertNone(
            from source in folders
            from target in folders
            where target != source && target.Level <= source.Level
            from dependency in dependencies
            where IsIn(dependency.Source, source.Name) && IsIn(dependency.Target, target.Name)
            select $"{source.Name} may not use {target.Name}: {dependency.Source} -> {dependency.Target}");
    }

    [Fact]
    [LinuxOnly]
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
        where IsIn(dependency.Source, "Seed") && IsIn(dependency.Target, "Tui") && !IsIn(dependency.Source, "Seed.Host.Cli")
        where dependency.Source != "ClusterMonitor.Seed.Host.Startup.EmbeddedDashboard"
        select $"{dependency.Source} -> {dependency.Target}");

    [Fact]
    public void Client_does_not_use_UI_libraries() => Violations.AssertNone(
        from dependency in Dependencies
        where IsIn(dependency.Source, "Client")
        where IsIn(dependency.Target, "Tui") || dependency.Target.StartsWith("Terminal.Gui", StringComparison.Ordinal)
        select $"{dependency.Source} -> {dependency.Target}");

    private static bool IsIn(string typeName, string layer) => typeName.StartsWith($"{RootNamespace}{layer}.", StringComparison.Ordinal);

    private static string? FindLayer(string typeName) => Array.Find(Layers, layer => IsIn(typeName, layer));

    private static string GetProgram(string layer) => layer.Split('.')[0];
}
