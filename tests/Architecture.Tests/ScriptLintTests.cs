using System.Diagnostics;

namespace ClusterMonitor.Architecture.Tests;

/// <summary>Tests <c>.ci/lint-scripts</c> in a temporary work tree.</summary>
public sealed class ScriptLintTests : IDisposable
{
    private readonly string _workTree = Directory.CreateTempSubdirectory("lint-").FullName;

    public void Dispose() => Directory.Delete(_workTree, recursive: true);

    [Fact]
    public void Every_exempt_script_exists() =>
        Violations.AssertNone(
            Repository.ReadLines(".ci/linters/exempt.txt").Where(line => !line.StartsWith('#') && !Repository.Exists(line)));

    [FactRequires("MONITOR_TEST_LINTERS git")]
    public async Task New_scripts_are_linted_and_exempt_scripts_are_skipped()
    {
        await RunAsync("git", "init", "--quiet", _workTree);
        Write("Seed/Web/wwwroot/new.js", "document.title = 'a';");
        Write("bench/cluster.py", "import os\ndef untyped(value): return value");
        Write("bench/new.py", "import cluster\n\nprint(cluster.untyped(1))");
        Write("tests/helper.py", "def untyped(value):\n    return value");
        Write("tests/helper.js", "export function untyped(value) { return value; }");
        Write("packaging/build.sh", "#!/bin/sh\necho $1");
        var (exitCode, output) = await RunAsync(Path.Combine(RepositoryPaths.Root, ".ci/lint-scripts"), _workTree);
        Assert.True(exitCode == 0, output);

        Write("tests/unused.js", "const unused = 1;");
        Write("Seed/Web/wwwroot/untyped.js", "export function untyped(value) { return value; }");
        Write("tests/unused.py", "import os");
        Write("bench/untyped.py", "def untyped(value):\n    return value");
        Write("packaging/unquoted", "#!/bin/sh\necho $1");
        Write(".github/workflows/empty.yml", "on: push");
        (exitCode, output) = await RunAsync(Path.Combine(RepositoryPaths.Root, ".ci/lint-scripts"), _workTree);
        Assert.Equal(1, exitCode);
        Assert.All(["ESLint", "tsc", "ruff", "mypy", "ShellCheck", "actionlint"], linter => Assert.Contains($"FAIL  {linter}", output));
        Assert.All(["no-unused-vars", "TS7006", "F401", "no-untyped-def", "SC2086"], rule => Assert.Contains(rule, output));
    }

    private static async Task<(int ExitCode, string Output)> RunAsync(string program, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true })!;
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return (process.ExitCode, output);
    }

    private void Write(string path, string text)
    {
        var file = new FileInfo(Path.Combine(_workTree, path));
        file.Directory!.Create();
        File.WriteAllText(file.FullName, text + "\n");
    }
}
