using System.Text.RegularExpressions;
using Acornima.Ast;

namespace ClusterMonitor.Tidy;

/// <summary>What a file of the house may not do, wherever it stands.</summary>
public sealed class NodeSampleEvaluatorTests
{
    private static readonly Regex TupleAssigned = new(@"^\s+\((?<to>[\w.]+(, [\w.]+)+)\) = \((?<from>.*)\);$");
    private static readonly Regex RawTexts = new("\"\"\".*?\"\"\"", RegexOptions.Singleline);
    private static readonly Regex Sleeping = new(@"Thread\.Sleep|Task\.Delay\(");
    private static readonly Regex EmptyCatchAll = new(@"catch(\s*\(Exception[^)]*\))?\s*\{\s*\}");

    /// <summary>A file is a concept; one that needs more lines than this has become two.</summary>
    private const int MostLines = 420;
    private const int MostLinesOfClass = 520;
    private const int MostColumns = 140;

    private static readonly string[] Programs = ["Client/", "Hosting/", "Messages/", "NodeAgent/", "Seed/", "Tui/", "hocon/"];

    /// <summary>Where a test may let time pass: helpers that ask again until a condition holds, and what plays a slow peer.</summary>
    private static readonly Dictionary<string, string> MayWait = new()
    {
        ["tests/NodeAgent.Tests/AgentHostTests.cs"] = "asks again until the agent is there",
        ["tests/NodeAgent.Tests/Checks/HttpProberTests.cs"] = "servers that send little by little",
        ["tests/NodeAgent.Tests/Checks/ServiceChecksTests.cs"] = "asks again until a result is there",
        ["tests/Seed.Tests/Trust/TrustedSeed.cs"] = "asks again until the seed has heard",
        ["tests/Seed.Tests/Nodes/NodesBench.cs"] = "asks again until the archive has what it should",
        ["tests/Seed.Tests/Alerts/Notify/ScriptedServer.cs"] = "a server that stalls",
        ["tests/EndToEnd/ArchiveCrashTests.cs"] = "a seed is killed at moments that the dice choose",
        ["tests/EndToEnd/IdleTests.cs"] = "counts over some seconds how often a program wakes",
        ["tests/EndToEnd/BadLine.cs"] = "a line that is slow, or never passes anything on",
        ["tests/Load/LoadRun.cs"] = "a program, which runs until it is told to end",
    };

    [Fact]
    public void No_file_grows_past_one_concept()
    {
        var tooLong = Repository.Sources.Concat(Repository.Scripts)
            .Select(f => (File: f, Lines: Repository.Lines(f).Length))
            .Where(f => f.Lines > MostLines);
        Findings.None(tooLong.Select(f => $"{f.File} has {f.Lines} lines, more than {MostLines}"));
    }

    /// <summary>A class in several files, such as <c>Judge.cs</c> and <c>Judge.Peers.cs</c>, is still one thing to understand.</summary>
    [Fact]
    public void No_class_hides_its_size_in_several_files()
    {
        var classes = Repository.Sources.GroupBy(f => f[..f.IndexOf('.', f.LastIndexOf('/') + 1)]);
        Findings.None(classes
            .Select(files => (Name: files.Key, Lines: files.Sum(f => Repository.Lines(f).Length)))
            .Where(c => c.Lines > MostLinesOfClass)
            .Select(c => $"{c.Name} has {c.Lines} lines"));
    }

    /// <summary>Longer is only what can't be parted: a text in a raw literal, or a pattern.</summary>
    [Fact]
    public void A_line_fits_on_a_screen() => Findings.None(
        from file in Repository.Sources.Concat(Repository.Scripts)
        let raw = RawTexts.Matches(Repository.Read(file))
        from line in Regex.Matches(Repository.Read(file), $"^.{{{MostColumns + 1},}}$", RegexOptions.Multiline)
        where !line.Value.Contains("@\"", StringComparison.Ordinal)
            && !raw.Any(text => text.Index < line.Index + line.Length && line.Index < text.Index + text.Length)
        select $"{file} has a line of {line.Length} characters, more than {MostColumns}: {line.Value.Trim()[..50]} …");

    [Fact]
    public void A_line_of_a_script_has_one_statement() => Findings.None(
        from script in Script.All
        from line in script.Statements.GroupBy(s => s.Location.Start.Line)
        where line.Count() > 1
        select $"{script.File}:{line.Key} has {line.Count()} statements");

    /// <summary>A tuple hides which value goes where, in scripts too.</summary>
    [Fact]
    public void A_statement_of_a_script_assigns_one_thing() => Findings.None(
        from script in Script.All
        from node in script.Nodes
        where node is VariableDeclaration { Declarations.Count: > 1 }
            or VariableDeclarator { Id: ArrayPattern, Init: ArrayExpression }
            or AssignmentExpression { Left: ArrayPattern, Right: ArrayExpression }
        select $"{script.File}:{node.Location.Start.Line} assigns several things");

    /// <summary>One letter says nothing; what a whole module uses has a word.</summary>
    [Fact]
    public void Names_in_scripts_are_words() => Findings.None(
        from script in Script.All
        from name in script.Names
        where name.Text != "_" && name.Text.Length < (name.IsOfModule ? 3 : 2)
        select $"{script.File}:{name.Line} calls something \"{name.Text}\"");

    [Fact]
    public void Each_function_of_a_script_says_what_it_does() => Findings.None(
        from script in Script.All
        from line in script.Functions.Select(f => f.Location.Start.Line)
        where !script.Lines[line - 2].StartsWith("// ", StringComparison.Ordinal)
        select $"{script.File}:{line} has no comment");

    [Fact]
    public void No_test_sleeps()
    {
        var sleepers = Repository.Sources
            .Where(f => f.StartsWith("tests/", StringComparison.Ordinal) && !f.StartsWith("tests/Tidy.Tests/", StringComparison.Ordinal))
            .Where(f => !MayWait.ContainsKey(f))
            .Where(f => Sleeping.IsMatch(Repository.Read(f)));
        Findings.None(sleepers);
    }

    [Fact]
    public void Who_may_wait_still_does() =>
        Findings.None(MayWait.Keys.Where(f => !Repository.Exists(f) || !Sleeping.IsMatch(Repository.Read(f))));

    /// <summary>A tuple hides which value goes where. It may swap: then what stands on the left stands on the right as well.</summary>
    [Fact]
    public void A_line_of_a_program_assigns_one_thing() =>
        Findings.None(
            from file in Repository.Sources.Where(IsProgram)
            from line in Repository.Lines(file)
            let tuple = TupleAssigned.Match(line)
            where tuple.Success
                && !tuple.Groups["to"].Value.Split(", ").Any(to => tuple.Groups["from"].Value.Contains(to, StringComparison.Ordinal))
            select $"{file}: {line.Trim()}");

    [Fact]
    public void No_program_has_conditional_code() =>
        Findings.None(
            Repository.Sources.Where(f => IsProgram(f)
                && Repository.Lines(f).Any(l => l.TrimStart().StartsWith("#if", StringComparison.Ordinal))));

    [Fact]
    public void No_error_is_swallowed() =>
        Findings.None(
            Repository.Sources.Where(f => !f.StartsWith("tests/", StringComparison.Ordinal)
                && EmptyCatchAll.IsMatch(Repository.Read(f))));

    private static bool IsProgram(string file) => Programs.Any(folder => file.StartsWith(folder, StringComparison.Ordinal));
}
