using System.Diagnostics;
using System.Runtime.Versioning;

namespace ClusterMonitor.Architecture.Tests;

/// <summary>Tests the control flow of <c>.ci/run</c> in a copy whose programs are stubs.</summary>
[SupportedOSPlatform("linux")]
public sealed class CiRunTests : IDisposable
{
    private const string Requirements = "bash flock";
    private const string DefaultSuite = "dotnet test -c Release";
    private const string Rerun = $"{DefaultSuite} --no-build --filter FullyQualifiedName=Tests.Broken";

    private const string OneFailure = """
          Failed Tests.Broken(size: 1) [1 ms]
        Failed!  - Failed: 1, Passed: 2, Skipped: 0, Total: 3, Duration: 1 s - A.dll
        """;

    /// <summary>A command fails if it matches the pattern in the file <c>failing</c>, and then prints the file <c>failure</c>.</summary>
    private const string Stub = """
        #!/usr/bin/env bash
        command="${0##*/} $*"
        echo "$command" >>commands
        if [[ $command == *--list-tests* ]]; then exec cat listed; fi
        if [[ $command == compile-ahead* ]]; then mkdir -p "$1"/{Seed,NodeAgent,Tui}; fi
        echo 'Test run for A.dll'
        if [[ $command == $(<failing) ]]; then
          cat failure
          exit 1
        fi
        echo 'Passed!  - Failed: 0, Passed: 3, Skipped: 0, Total: 3, Duration: 1 s - A.dll'
        """;

    private readonly TemporaryFolder _clone = new();

    public CiRunTests()
    {
        foreach (var file in Repository.Files.Where(file => file is "README.md" or ".ci/run" || file.StartsWith(".ci/lib/")))
        {
            Write(file, Repository.Read(file));
        }

        foreach (var program in new[] { "stubs/dotnet", ".ci/lint-scripts", ".ci/compile-ahead" })
        {
            Write(program, Stub);
            File.SetUnixFileMode(_clone.File(program), UnixFileMode.UserRead | UnixFileMode.UserExecute);
        }

        foreach (var program in new[] { "Seed", "NodeAgent", "Tui" })
        {
            Write($"{program}/bin/Release/net11.0/{program}.dll", "first build");
        }

        Write("listed", "    Tests.Broken(size: 1)");
    }

    public void Dispose() => _clone.Dispose();

    [FactRequires(Requirements)]
    public void A_style_error_stops_the_run_before_anything_is_built_or_installed()
    {
        foreach (var check in new[] { "dotnet format *", "dotnet test tests/Style.Tests" })
        {
            var commands = RunAndFail(check, OneFailure, "quick");

            Assert.Equal(2, commands.Length);
        }
    }

    [FactRequires(Requirements)]
    public void A_failed_test_stops_the_run_and_is_rerun_with_the_stages_that_were_not_reached()
    {
        Assert.DoesNotContain(RunAndFail(DefaultSuite, OneFailure, "quick", "slow"), IsCompilation);
        RunAndFail(Rerun, OneFailure, "--failed");

        var commands = RunAndPass("--failed");

        Assert.Contains(Rerun, commands);
        Assert.Contains(commands, command => command.Contains("Suite=Extended"));
        Assert.DoesNotContain(DefaultSuite, commands);
        Assert.DoesNotContain("dotnet test tests/Style.Tests", commands);
        Assert.Equal(2, Run("--failed").ExitCode);
    }

    [FactRequires(Requirements)]
    public void The_whole_stage_is_rerun_if_other_tests_may_not_have_passed()
    {
        string[] problems =
        [
            "Test Run Aborted.",
            "Test run for B.dll",
            "Test run for B.dll\nSkipped! - Failed: 0, Passed: 0, Skipped: 1, Total: 1, Duration: 1 s - B.dll",
        ];
        foreach (var problem in problems)
        {
            RunAndFail(DefaultSuite, $"{OneFailure}\n{problem}", "test");

            Assert.Contains(DefaultSuite, RunAndPass("--failed"));
        }
    }

    [FactRequires(Requirements)]
    public void The_whole_stage_is_rerun_if_a_failed_test_was_renamed()
    {
        RunAndFail(DefaultSuite, OneFailure, "test");
        Write("listed", "");

        Assert.Contains(DefaultSuite, RunAndPass("--failed"));
    }

    [FactRequires(Requirements)]
    public void A_stage_that_is_selected_by_name_runs_all_its_tests()
    {
        RunAndFail(DefaultSuite, OneFailure, "test");

        Assert.Contains(DefaultSuite, RunAndPass("test"));
    }

    [FactRequires(Requirements)]
    public void Programs_are_reused_only_by_a_rerun_with_the_same_build_output()
    {
        const string Filtered = $"{DefaultSuite} --no-build --filter *";
        RunAndFail(Filtered, OneFailure, "slow");

        Assert.DoesNotContain(RunAndFail(Filtered, OneFailure, "--failed"), IsCompilation);
        Assert.Contains(RunAndFail(Filtered, OneFailure, "slow"), IsCompilation);
        Write("Seed/bin/Release/net11.0/Seed.dll", "second build");
        Assert.Contains(RunAndPass("--failed"), IsCompilation);
    }

    private static bool IsCompilation(string command) => command.StartsWith("compile-ahead");

    private string[] RunAndFail(string failingCommand, string output, params string[] arguments)
    {
        Write("failing", failingCommand);
        Write("failure", output);
        return RunAndExpect(1, @"\n\d+ passed, [1-9]\d* failed\n$", arguments);
    }

    private string[] RunAndPass(params string[] arguments)
    {
        Write("failing", "");
        return RunAndExpect(0, @"\n\d+ passed, 0 failed\n$", arguments);
    }

    private string[] RunAndExpect(int expectedExitCode, string lastLinePattern, string[] arguments)
    {
        var (exitCode, output) = Run(arguments);
        Assert.True(exitCode == expectedExitCode, output);
        Assert.Matches(lastLinePattern, output);
        return File.ReadAllLines(_clone.File("commands"));
    }

    private (int ExitCode, string Output) Run(params string[] arguments)
    {
        File.Delete(_clone.File("commands"));
        var startInfo = new ProcessStartInfo("bash", [_clone.File(".ci/run"), .. arguments])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        startInfo.Environment["PATH"] = $"{_clone.File("stubs")}:{startInfo.Environment["PATH"]}";
        var result = Process.RunAndCaptureText(startInfo);
        return (result.ExitStatus.ExitCode, result.StandardError + result.StandardOutput);
    }

    private void Write(string path, string text)
    {
        var file = new FileInfo(_clone.File(path));
        file.Directory!.Create();
        File.WriteAllText(file.FullName, text + "\n");
    }
}
