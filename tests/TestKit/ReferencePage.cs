namespace ClusterMonitor.TestKit;

/// <summary>Formats and verifies the generated pages in docs/reference.</summary>
public static class ReferencePage
{
    /// <summary>Fails if the page differs from the given content. Rewrites the page first if <c>UPDATE_GOLDEN</c> is set.</summary>
    public static void Verify(string fileName, string title, IEnumerable<string> lines) =>
        VerifyFile($"docs/reference/{fileName}", [$"# {title}", "", "<!-- Generated. Do not edit; see CONTRIBUTING.md. -->", "", .. lines]);

    /// <inheritdoc cref="Verify"/>
    public static void VerifyFile(string relativePath, IEnumerable<string> lines)
    {
        var path = Path.Combine(RepositoryPaths.Root, relativePath);
        var expected = $"{string.Join('\n', lines)}\n";
        if (Environment.GetEnvironmentVariable("UPDATE_GOLDEN") is { Length: > 0 })
        {
            File.WriteAllText(path, expected);
        }

        Assert.True(File.ReadAllText(path) == expected, $"{path} is out of date; run this test with UPDATE_GOLDEN=1");
    }

    /// <summary>Returns a table preceded by a blank line, or nothing if there are no rows.</summary>
    public static string[] FormatTable(string[] headers, IEnumerable<string> rows) => rows.ToList() is { Count: > 0 } list
        ? ["", FormatRow(headers), "|" + string.Concat(headers.Select(_ => "---|")), .. list]
        : [];

    public static string FormatRow(params string[] cells) =>
        $"| {string.Join(" | ", cells.Select(cell => cell.Replace("|", "\\|", StringComparison.Ordinal)))} |";
}
