using System.Text.RegularExpressions;

namespace ClusterMonitor.Architecture.Tests;

/// <summary>
/// Verifies that dependencies between the folders of a program are acyclic, so that each folder can be understood without the later ones.
/// </summary>
public sealed class LayeringTests
{
    private static readonly Regex CommentPattern = new(@"//.*");
    private static readonly Regex NamespacePattern = new(@"^namespace (?<name>[\w.]+)", RegexOptions.Multiline);
    private static readonly Regex TypeDeclarationPattern = new(
        @"^(internal|public) [a-z ]*\b(class|record|struct|enum|interface) (?<name>\w+)", RegexOptions.Multiline);

    // A type reference follows a keyword or punctuation and precedes a member access, a bracket or a declared name.
    private static readonly Regex TypeReferencePattern = new(
        @"(\b(new|is|as|return|throw|static|readonly|private|public|internal|protected|sealed|override|in|and|not|or|case)\s"
            + @"|[(<,:=?>]\s?|^\s+)((?<space>[A-Z]\w+\.)*(?<before>[A-Z]\w+)\.)?(?<name>[A-Z]\w+)(?=[.<?>\[(),]| \w| \{)",
        RegexOptions.Multiline);

    /// <summary>
    /// The dependencies allowed for each folder, all of which must be listed earlier. Files in the root of a program parse the command line
    /// and start the application, so they may use any folder and no folder may use them.
    /// </summary>
    private static readonly (string Program, string Folder, string[] Uses)[] AllowedDependencies =
    [
        ("NodeAgent", "Helper", []),
        ("NodeAgent", "Actions", ["Helper"]),
        ("NodeAgent", "Collectors", ["Helper"]),
        ("NodeAgent", "Checks", ["Collectors"]),
        ("NodeAgent", "Profile", ["Collectors"]),
        ("NodeAgent", "Outbox", ["Profile"]),
        ("NodeAgent", "Sampling", ["Actions", "Collectors", "Checks", "Profile", "Outbox"]),
        ("NodeAgent", "Uplink", ["Collectors", "Profile", "Outbox", "Sampling"]),
        ("NodeAgent", "Host", ["Profile", "Sampling", "Uplink"]),
        ("Seed", "Common", []),
        ("Seed", "Upgrade", []),
        ("Seed", "Journal", ["Common"]),
        ("Seed", "Peers", ["Common"]),
        ("Seed", "Nodes", ["Common"]),
        ("Seed", "Membership", ["Common", "Journal"]),
        ("Seed", "Trust", ["Common", "Nodes"]),
        ("Seed", "Alerts", ["Common", "Upgrade", "Journal", "Nodes"]),
        ("Seed", "Checks", ["Common", "Journal", "Membership", "Alerts"]),
        ("Seed", "Fleet", ["Common", "Nodes", "Membership", "Alerts"]),
        ("Seed", "Sharding", ["Common", "Nodes", "Membership", "Fleet"]),
        ("Seed", "Setup", ["Common", "Alerts", "Trust"]),
        ("Seed", "Care", ["Common", "Nodes", "Trust", "Sharding"]),
        ("Seed", "Reports", ["Common", "Nodes", "Alerts"]),
        ("Seed", "Outputs", ["Common", "Alerts"]),
        ("Seed", "Web", ["Common", "Upgrade", "Reports"]),
        ("Tui", "Screen", []),
        ("Tui", "Widgets", ["Screen"]),
        ("Tui", "Fleet", ["Screen", "Widgets"]),
        ("Tui", "State", ["Screen", "Widgets", "Fleet"]),
        ("Tui", "Link", ["State"]),
        ("Tui", "Past", ["Screen", "Widgets", "State"]),
        ("Tui", "Forms", ["Screen", "Widgets", "Fleet", "State"]),
        ("Tui", "Pages", ["Screen", "Widgets", "Fleet", "State", "Past", "Forms"]),
        ("Tui", "Terminal", ["Screen", "State", "Link", "Forms", "Pages"]),
        ("Tui", "Commands", ["Screen", "State", "Link", "Pages", "Terminal"]),
    ];

    private static readonly SourceFile[] Sources =
        [.. Repository.Sources.Where(f => AllowedDependencies.Any(a => f.StartsWith(a.Program + "/"))).Select(ReadSource)];

    [Fact]
    public void Allowed_dependencies_refer_only_to_earlier_folders() => Violations.AssertNone(
        from row in AllowedDependencies.Index()
        from used in row.Item.Uses
        where !AllowedDependencies[..row.Index].Any(earlier => earlier.Program == row.Item.Program && earlier.Folder == used)
        select $"{row.Item.Program}/{row.Item.Folder} -> {used}");

    [Fact]
    public void Every_folder_is_listed_in_the_dependency_table() => Assert.Equal(
        AllowedDependencies.Select(row => $"{row.Program}/{row.Folder}").Order(StringComparer.Ordinal),
        Sources.Where(s => s.Folder.Length > 0).Select(s => $"{s.Program}/{s.Folder}").Distinct().Order(StringComparer.Ordinal));

    [Fact]
    public void Folders_reference_only_their_allowed_dependencies()
    {
        var types = (from source in Sources from match in TypeDeclarationPattern.Matches(source.Code) select (match.Groups["name"].Value, source))
            .ToLookup(t => (t.source.Program, t.Value), t => t.source);
        var violations =
            from file in Sources
            where file.Folder.Length > 0
            let allowed = AllowedDependencies.Single(row => (row.Program, row.Folder) == (file.Program, file.Folder)).Uses
            from match in TypeReferencePattern.Matches(file.Code)
            let qualifier = match.Groups["before"].Value
            from name in match.Groups["space"].Success ? [match.Groups["name"].Value] : new[] { qualifier, match.Groups["name"].Value }
            from used in types[(file.Program, name)]
            where used.Folder != file.Folder && !allowed.Contains(used.Folder)
                && (name == qualifier || qualifier.Length == 0 ? file.ImportsNamespace(used.DeclaredNamespace) : used.Folder == qualifier)
            select $"{file.Path} uses {name} of {used.Path}: move what both need to a folder above, or allow it here";
        Violations.AssertNone(violations.Distinct());
    }

    [Fact]
    public void Only_the_embedded_dashboard_of_the_seed_references_Tui() => Assert.Equal(
        ["Seed/Startup/EmbeddedDashboard.cs"], Sources.Where(s => s.Program == "Seed" && s.Code.Contains("ClusterMonitor.Tui")).Select(s => s.Path));

    [Fact]
    public void Client_does_not_reference_UI_libraries()
    {
        var project = Repository.Read("Client/Client.csproj");
        Assert.DoesNotContain("Terminal.Gui", project, StringComparison.Ordinal);
        Assert.DoesNotContain("Tui.csproj", project, StringComparison.Ordinal);
    }

    private static SourceFile ReadSource(string path)
    {
        var code = CommentPattern.Replace(Repository.Read(path), "");
        var parts = path.Split('/');
        return new SourceFile(path, parts[0], parts.Length > 2 ? parts[1] : "", NamespacePattern.Match(code).Groups["name"].Value, code);
    }

    private sealed record SourceFile(string Path, string Program, string Folder, string DeclaredNamespace, string Code)
    {
        /// <summary>
        /// Returns true if the types of a namespace are in scope in this file. Otherwise, a matching identifier may be a member name.
        /// </summary>
        public bool ImportsNamespace(string typeNamespace) => $"{DeclaredNamespace}.".StartsWith($"{typeNamespace}.") || Code.Contains($" {typeNamespace};") || Code.Contains($" {typeNamespace}.");
    }
}
