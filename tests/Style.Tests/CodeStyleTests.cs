using System.Text.RegularExpressions;
using Acornima.Ast;

namespace ClusterMonitor.Style.Tests;

/// <summary>Enforces style rules for all source files in the repository.</summary>
public sealed class CodeStyleTests
{
    private static readonly Regex TupleAssignmentPattern = new(@"^\s+\((?<to>[\w.]+(, [\w.]+)+)\) = \((?<from>.*)\);$");
    private static readonly Regex RawStringPattern = new("\"\"\".*?\"\"\"", RegexOptions.Singleline);
    private static readonly Regex SleepPattern = new(@"Thread\.Sleep|Task\.Delay\(");
    private static readonly Regex EmptyCatchAllPattern = new(@"catch(\s*\(Exception[^)]*\))?\s*\{\s*\}");

    private const int MaxLineLength = 140;

    private static readonly string[] ProductDirectories = ["Client/", "Hosting/", "Messages/", "NodeAgent/", "Seed/", "Tui/", "hocon/"];

    /// <summary>The test files that may sleep because they poll for a condition or simulate a slow peer.</summary>
    private static readonly Dictionary<string, string> SleepAllowList = new()
    {
        ["tests/NodeAgent.Tests/Helper/LogSearchTestBase.cs"] = "polls for new log lines until a condition is met",
        ["tests/FaultInjector/FaultExtension.cs"] = "simulates a blocked actor",
        ["tests/NodeAgent.Tests/Host/AgentHostTests.cs"] = "polls until the agent has started",
        ["tests/NodeAgent.Tests/Checks/HttpProberTests.cs"] = "simulates slow servers",
        ["tests/NodeAgent.Tests/Checks/AgentCheckRunnerTests.cs"] = "polls for a result",
        ["tests/Seed.Tests/Certificates/TlsTestSeed.cs"] = "polls the state of the seed",
        ["tests/Seed.Tests/Configuration/ConfigApiTests.cs"] = "polls the state of the seed",
        ["tests/Seed.Tests/Fleet/Nodes/NodeRegistryHarness.cs"] = "polls the archive",
        ["tests/TestKit/ScriptedServer.cs"] = "simulates a stalled server",
        ["tests/EndToEnd/Storage/ArchiveCrashTests.cs"] = "kills a seed at random times",
        ["tests/EndToEnd/Fleet/IdleTests.cs"] = "counts wake-ups over a fixed period",
        ["tests/EndToEnd/Harness/FaultInjectingProxy.cs"] = "simulates a slow or stalled network",
        ["tests/Load/Light/LightAgent.cs"] = "waits before it reconnects, as an agent does",
        ["tests/Load/LoadGenerator.cs"] = "runs until it is stopped",
    };

    /// <summary>Raw string literals and regular expressions are exempt because they cannot be wrapped.</summary>
    [Fact]
    public void Lines_do_not_exceed_the_max_length() => Violations.AssertNone(
        from file in Repository.Sources.Concat(Repository.Scripts).Concat(GetLintedPythonFiles())
        let raw = RawStringPattern.Matches(Repository.Read(file))
        from line in Regex.Matches(Repository.Read(file), $"^.{{{MaxLineLength + 1},}}$", RegexOptions.Multiline)
        where !line.Value.Contains("@\"", StringComparison.Ordinal)
            && !raw.Any(text => text.Index < line.Index + line.Length && line.Index < text.Index + text.Length)
        select $"{file} has a line of {line.Length} characters, more than {MaxLineLength}: {line.Value.Trim()[..50]} …");

    [Fact]
    public void Scripts_have_at_most_one_statement_per_line() => Violations.AssertNone(
        from script in ParsedScript.All
        from line in script.Statements.GroupBy(s => s.Location.Start.Line)
        where line.Count() > 1
        select $"{script.File}:{line.Key} has {line.Count()} statements");

    /// <summary>Destructuring an array literal obscures which value is assigned to which variable.</summary>
    [Fact]
    public void Script_statements_assign_a_single_variable() => Violations.AssertNone(
        from script in ParsedScript.All
        from node in script.Nodes
        where node is VariableDeclaration { Declarations.Count: > 1 }
            or VariableDeclarator { Id: ArrayPattern, Init: ArrayExpression }
            or AssignmentExpression { Left: ArrayPattern, Right: ArrayExpression }
        select $"{script.File}:{node.Location.Start.Line} assigns several things");

    /// <summary>
    /// Names need at least two characters, and module-level names at least three, except for coordinates and the element factory.
    /// </summary>
    [Fact]
    public void Script_identifiers_meet_the_minimum_length() => Violations.AssertNone(
        from script in ParsedScript.All
        from name in script.Names
        where name.Text is not ("_" or "x" or "y" or "h") && name.Text.Length < (name.IsOfModule ? 3 : 2)
        select $"{script.File}:{name.Line} calls something \"{name.Text}\"");

    [Fact]
    public void Tests_outside_the_allow_list_do_not_sleep()
    {
        var violations = Repository.Sources
            .Where(f =>
                f.StartsWith("tests/", StringComparison.Ordinal) && !f.StartsWith("tests/Style.Tests/", StringComparison.Ordinal))
            .Where(f => !SleepAllowList.ContainsKey(f))
            .Where(f => SleepPattern.IsMatch(Repository.Read(f)));
        Violations.AssertNone(violations);
    }

    [Fact]
    public void The_sleep_allow_list_has_no_stale_entries() =>
        Violations.AssertNone(SleepAllowList.Keys.Where(f => !Repository.Exists(f) || !SleepPattern.IsMatch(Repository.Read(f))));

    /// <summary>
    /// Tuple assignment obscures which value is assigned to which variable. Swaps, where a target also appears on the right side, are
    /// allowed.
    /// </summary>
    [Fact]
    public void Product_code_uses_tuple_assignment_only_for_swaps() =>
        Violations.AssertNone(
            from file in Repository.Sources.Where(IsProductCode)
            from line in Repository.ReadLines(file)
            let tuple = TupleAssignmentPattern.Match(line)
            where tuple.Success
                && !tuple.Groups["to"].Value.Split(", ").Any(to => tuple.Groups["from"].Value.Contains(to, StringComparison.Ordinal))
            select $"{file}: {line.Trim()}");

    [Fact]
    public void Product_code_has_no_conditional_compilation() =>
        Violations.AssertNone(
            Repository.Sources.Where(f => IsProductCode(f)
                && Repository.ReadLines(f).Any(l => l.TrimStart().StartsWith("#if", StringComparison.Ordinal))));

    [Fact]
    public void Product_code_has_no_empty_catch_all_blocks() =>
        Violations.AssertNone(
            Repository.Sources.Where(f => !f.StartsWith("tests/", StringComparison.Ordinal)
                && EmptyCatchAllPattern.IsMatch(Repository.Read(f))));

    private static bool IsProductCode(string file) => ProductDirectories.Any(folder => file.StartsWith(folder, StringComparison.Ordinal));

    private static IEnumerable<string> GetLintedPythonFiles() => Repository.Files
        .Where(file => file.EndsWith(".py", StringComparison.Ordinal))
        .Except(Repository.ReadLines(".ci/linters/exempt.txt"));
}
