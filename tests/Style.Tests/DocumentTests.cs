using System.Diagnostics;
using System.Text.RegularExpressions;

namespace ClusterMonitor.Style.Tests;

/// <summary>Verifies the links, paths, titles, index and length of the documentation.</summary>
[LinuxOnly]
public sealed class DocumentTests
{
    private const string IndexPath = "docs/README.md";

    private static readonly Regex LinkPattern = new(@"\]\((?<to>[^)\s]+)\)");
    private static readonly Regex IndexRowPattern = new(@"^\| \[[^\]]+\]\((?<to>[^)\s]+)\) \| [^|\s]", RegexOptions.Multiline);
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
    public void Relative_links_point_to_existing_files_and_headings(string document) => Violations.AssertNone(
        from link in GetRelativeLinks(document)
        where !Repository.Exists(link.Path) || (link.Anchor is not null && !MarkdownDocument.Load(link.Path).Anchors.Contains(link.Anchor))
        select $"{document}: {link.Path}#{link.Anchor}".TrimEnd('#'));

    [Theory]
    [MemberData(nameof(Documents))]
    public void Repository_paths_in_inline_code_exist(string document)
    {
        var broken = InlineCodePattern.Matches(Repository.Read(document))
            .SelectMany(m => m.Groups["text"].Value.Split(' '))
            .Select(word => word.TrimEnd('/', ',', ';', ':'))
            .Where(word => word.Contains('/') && TopLevelDirectories.Contains(word.Split('/')[0]) && PathPattern.IsMatch(word))
            .Select(path => path.Split("/bin/Release/")[0]) // The product may not have been built.
            .Where(path => !Repository.Exists(path));
        Violations.AssertNone(broken);
    }

    [Theory]
    [InlineData("")]
    [InlineData("--no-images")]
    public async Task Links_in_the_installed_manual_point_to_installed_files(string option)
    {
        using var folder = new TemporaryFolder();
        using var process = Process.Start(Path.Combine(RepositoryPaths.Root, "packaging/copy-docs.sh"), [folder.Path, option]);
        await process.WaitForExitAsync();

        Assert.Equal(0, process.ExitCode);
        Assert.True(File.Exists(folder.File("reference/commands.md")));
        Violations.AssertNone(
            from page in Directory.GetFiles(folder.Path, "*.md", SearchOption.AllDirectories)
            from link in GetRelativeLinks(page)
            let target = Path.GetFullPath(link.Path, RepositoryPaths.Root)
            where !Path.Exists(target)
            select $"{page}: {target}");
    }

    [Fact]
    public void The_index_lists_every_page_with_a_description()
    {
        var described = IndexRowPattern.Matches(Repository.Read(IndexPath)).Select(row => $"docs/{row.Groups["to"].Value}");
        Violations.AssertNone(
            from page in GetPages().Except(described)
            select $"{IndexPath} has no table row with a link to {page} and a description");
    }

    [Fact]
    public void The_benchmark_index_lists_every_script()
    {
        var index = Repository.Read("bench/README.md");
        Violations.AssertNone(
            from file in Repository.Files
            where file.StartsWith("bench/", StringComparison.Ordinal) && Path.GetExtension(file) is ".py" or ".sh"
            where !index.Contains($"`{file["bench/".Length..]}`", StringComparison.Ordinal)
            select file);
    }

    [Fact]
    public void Every_page_starts_with_a_title() =>
        Violations.AssertNone(GetPages().Where(page => !GetFirstLine(page).StartsWith("# ", StringComparison.Ordinal)));

    [Fact]
    public void No_two_pages_have_the_same_title() => Violations.AssertNone(
        from pages in GetPages().GroupBy(GetFirstLine, StringComparer.OrdinalIgnoreCase)
        where pages.Count() > 1
        select $"{pages.Key}: {string.Join(", ", pages)}");

    [Fact]
    public void No_hand_written_reference_page_exceeds_2500_words() =>
        Violations.AssertNone(GetHandWrittenReferencePages().Where(f => CountWords(f) > 2_500));

    [Fact]
    public void The_architecture_overview_does_not_exceed_2500_words() => Assert.InRange(CountWords("docs/dev/architecture.md"), 1, 2_500);

    private static IEnumerable<string> GetPages() => Repository.Files
        .Where(f => f.StartsWith("docs/", StringComparison.Ordinal) && f.EndsWith(".md", StringComparison.Ordinal) && f != IndexPath);

    private static string GetFirstLine(string document) => Repository.Read(document).Split('\n')[0].Trim();

    private static IEnumerable<string> GetHandWrittenReferencePages() => Repository.Files
        .Where(f => Path.GetDirectoryName(f) == "docs/reference")
        .Where(f => !Repository.Read(f).Contains("<!-- Generated.", StringComparison.Ordinal));

    /// <summary>Counts words like <c>wc -w</c>.</summary>
    private static int CountWords(string document) =>
        Repository.Read(document).Split([' ', '\t', '\n'], StringSplitOptions.RemoveEmptyEntries).Length;

    /// <summary>Returns the targets of links and images, relative to the repository root.</summary>
    private static IEnumerable<(string Path, string? Anchor)> GetRelativeLinks(string document) =>
        from link in LinkPattern.Matches(MarkdownDocument.Load(document).Prose)
        let parts = link.Groups["to"].Value.Split('#')
        where !parts[0].Contains("://", StringComparison.Ordinal)
        let path = parts[0].Length == 0 ? document : Path.Combine(Path.GetDirectoryName(document)!, parts[0])
        select (Path.GetRelativePath(RepositoryPaths.Root, Path.Combine(RepositoryPaths.Root, path)), parts.ElementAtOrDefault(1));
}
