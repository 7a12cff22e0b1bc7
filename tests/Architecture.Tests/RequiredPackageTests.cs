using System.Text.Json.Nodes;

namespace ClusterMonitor.Architecture.Tests;

/// <summary>Guards the packages that the design requires. See docs/dev/architecture.md.</summary>
public sealed class RequiredPackageTests
{
    [Theory]
    [InlineData("Seed", "Akka", "Akka.Cluster", "Akka.Remote", "Akka.Persistence.Sql", "Terminal.Gui")]
    [InlineData("NodeAgent", "Akka", "Akka.Cluster", "Akka.Remote")]
    [InlineData("Tui", "Akka", "Akka.Remote", "Terminal.Gui")]
    [InlineData("tests/Seed.Tests", "xunit.assert", "Akka.TestKit.Xunit2")]
    public void Project_includes_the_assemblies_of_its_required_packages(string project, params string[] packages)
    {
        // The restore result covers transitive references, and lists no assembly for a package whose runtime assets are excluded.
        var assets = JsonNode.Parse(Repository.Read($"{project}/obj/project.assets.json"))!;
        var assemblies = assets["targets"]!.AsObject().First().Value!.AsObject()
            .SelectMany(package => package.Value!["runtime"]?.AsObject() ?? [])
            .Select(file => Path.GetFileNameWithoutExtension(file.Key));

        Violations.AssertNone(packages.Except(assemblies).Select(package => $"{project} must use {package}"));
    }
}
