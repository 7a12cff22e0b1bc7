using System.Text.RegularExpressions;

namespace ClusterMonitor.Architecture.Tests;

/// <summary>Verifies that links and paths in the documentation refer to existing files.</summary>
public sealed class DocumentTests
{
    private static readonly Regex LinkPattern = new(@"\]\((?<to>[^)\s]+)\)");
    private static readonly Regex InlineCodePattern = new("`(?<text>[^`\n]+)`");
    private static readonly Regex PathPattern = new(@"^[\w./-]+$");

    /// <summary>The first path segments that identify a repository path, as opposed to a path on the reader's machine.</summary>
    private static readonly string[] TopLevelDirectories =
    [
        "Client", "Hosting", "Messages", "NodeAgent", "Seed", "Tui", "hocon", "tests", "docs", "bench", "packaging", ".ci",
    ];

    public static TheoryData<string> Documents() => new(Repository.Files.Where(f => f.EndsWith(".md", StringComparison.Ordinal)));

    [Theory]
    [MemberData(nameof(Documents))]
    public void Relative_links_point_to_existing_files(string document)
    {
        var folder = Path.GetDirectoryName(document)!;
        var broken = LinkPattern.Matches(Repository.Read(document))
            .Select(m => m.Groups["to"].Value.Split('#')[0])
            .Where(target => target.Length > 0 && !target.Contains("://", StringComparison.Ordinal))
            .Where(target => !Repository.Exists(Path.Combine(folder, target)));
        Violations.AssertNone(broken);
    }

    [Theory]
    [MemberData(nameof(Documents))]
    public void Repository_paths_in_inline_code_exist(string document)
    {
        var broken = InlineCodePattern.Matches(Repository.Read(document))
            .SelectMany(m => m.Groups["text"].Value.Split(' '))
            .Select(word => word.TrimEnd('/', ',', ';', ':'))
            .Where(word => word.Contains('/') && TopLevelDirectories.Contains(word.Split('/')[0]) && PathPattern.IsMatch(word))
            .Where(path => !Repository.Exists(path));
        Violations.AssertNone(broken);
    }

    [Fact]
    public void Every_page_is_listed_in_the_docs_index()
    {
        var index = Repository.Read("docs/README.md");
        var pages = Repository.Files.Where(f => f.StartsWith("docs/", StringComparison.Ordinal)
            && f.EndsWith(".md", StringComparison.Ordinal) && f != "docs/README.md");
        Violations.AssertNone(pages.Where(p => !index.Contains($"({Path.GetFileName(p)})", StringComparison.Ordinal)));
    }
}
