using System.Text.RegularExpressions;

namespace ClusterMonitor.Tidy;

/// <summary>The folders of a program use each other in one direction, so that each can be read without those that come after it.</summary>
public sealed class FolderTests
{
    private static readonly Regex Comment = new(@"//.*");
    private static readonly Regex Namespace = new(@"^namespace (?<name>[\w.]+)", RegexOptions.Multiline);
    private static readonly Regex Declaration = new(
        @"^(internal|public) [a-z ]*\b(class|record|struct|enum|interface) (?<name>\w+)", RegexOptions.Multiline);

    // A type is named after a keyword or a bracket, and before a member, a bracket or the name of what is declared.
    private static readonly Regex Use = new(
        @"(\b(new|is|as|return|throw|static|readonly|private|public|internal|protected|sealed|override|in|and|not|or|case)\s"
            + @"|[(<,:=?>]\s?|^\s+)((?<space>[A-Z]\w+\.)*(?<before>[A-Z]\w+)\.)?(?<name>[A-Z]\w+)(?=[.<?>\[(),]| \w| \{)",
        RegexOptions.Multiline);

    /// <summary>
    /// Each folder and those that it may use, which are all above it. Files directly in a program's folder read the command line and
    /// start the rest: they may use everything, and no folder uses them.
    /// </summary>
    private static readonly (string Program, string Folder, string[] Uses)[] Allowed =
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

    private static readonly Source[] Sources =
        [.. Repository.Sources.Where(f => Allowed.Any(a => f.StartsWith(a.Program + "/"))).Select(Read)];

    [Fact]
    public void Folders_use_only_those_above_them() => Findings.None(
        from row in Allowed.Index()
        from used in row.Item.Uses
        where !Allowed[..row.Index].Any(above => above.Program == row.Item.Program && above.Folder == used)
        select $"{row.Item.Program}/{row.Item.Folder} -> {used}");

    [Fact]
    public void Every_folder_has_its_row() => Assert.Equal(
        Allowed.Select(row => $"{row.Program}/{row.Folder}").Order(StringComparer.Ordinal),
        Sources.Where(s => s.Folder.Length > 0).Select(s => $"{s.Program}/{s.Folder}").Distinct().Order(StringComparer.Ordinal));

    [Fact]
    public void Folders_use_each_other_as_allowed()
    {
        var types = (from source in Sources from match in Declaration.Matches(source.Code) select (match.Groups["name"].Value, source))
            .ToLookup(t => (t.source.Program, t.Value), t => t.source);
        var findings =
            from file in Sources
            where file.Folder.Length > 0
            let allowed = Allowed.Single(row => (row.Program, row.Folder) == (file.Program, file.Folder)).Uses
            from match in Use.Matches(file.Code)
            let before = match.Groups["before"].Value
            from name in match.Groups["space"].Success ? [match.Groups["name"].Value] : new[] { before, match.Groups["name"].Value }
            from used in types[(file.Program, name)]
            where used.Folder != file.Folder && !allowed.Contains(used.Folder)
                && (name == before || before.Length == 0 ? file.Sees(used.Space) : used.Folder == before)
            select $"{file.Path} uses {name} of {used.Path}: move what both need to a folder above, or allow it here";
        Findings.None(findings.Distinct());
    }

    [Fact]
    public void Only_the_dashboard_that_a_seed_starts_uses_Tui() => Assert.Equal(
        ["Seed/SeedsDashboard.cs"], Sources.Where(s => s.Program == "Seed" && s.Code.Contains("ClusterMonitor.Tui")).Select(s => s.Path));

    [Fact]
    public void Client_draws_nothing()
    {
        var project = Repository.Read("Client/Client.csproj");
        Assert.DoesNotContain("Terminal.Gui", project, StringComparison.Ordinal);
        Assert.DoesNotContain("Tui.csproj", project, StringComparison.Ordinal);
    }

    private static Source Read(string path)
    {
        var code = Comment.Replace(Repository.Read(path), "");
        var parts = path.Split('/');
        return new Source(path, parts[0], parts.Length > 2 ? parts[1] : "", Namespace.Match(code).Groups["name"].Value, code);
    }

    private sealed record Source(string Path, string Program, string Folder, string Space, string Code)
    {
        /// <summary>Whether types of a namespace can be named here: the same word may mean a member.</summary>
        public bool Sees(string space) => $"{Space}.".StartsWith($"{space}.") || Code.Contains($" {space};") || Code.Contains($" {space}.");
    }
}
