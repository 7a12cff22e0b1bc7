namespace ClusterMonitor.EndToEnd.Access;

/// <summary>Runs commands as root on the data directory of a service account, which can place symbolic links there.</summary>
/// <remarks>Each command needs its own process, because it changes the user of all threads.</remarks>
public sealed class ServiceAccountTests : IAsyncLifetime
{
    private const string Account = "65534:65534";

    private readonly MonitoredFleet _fleet = new();

    /// <summary>A directory that only root can enter.</summary>
    private string PrivateDirectory => Path.Combine(_fleet.Folder, "private");

    public async Task InitializeAsync() => await ShellAsync("chmod 755 . && mkdir -m 700 private && install -d -o 65534 -g 65534 data");

    public async Task DisposeAsync() => await _fleet.DisposeAsync();

    [FactRequires("root")]
    public async Task Commands_do_not_follow_links_to_the_files_of_root_but_can_use_the_files_that_root_names()
    {
        var seed = await _fleet.StartSeedAsync("--no-agent");
        var token = (await Wait.ForSuccessAsync(() => RunAsync("join-token", "create", "--data", _fleet.Data))).Trim().Split(' ')[^1];
        await ShellAsync($"echo root-only >private/secret && mkdir -p agent/agents && chown -R {Account} agent");

        // A join would otherwise write its key and certificate into the target of the link.
        await ShellAsync($"ln -s {PrivateDirectory} agent/agents/web-1");
        string[] join = ["agent", "join", _fleet.Address, "--token", token, "--name", "web-1", "--no-run", "--data", "agent"];
        Assert.NotEqual(0, (await RunAsync(join)).ExitCode);
        Assert.Equal("secret\n", await ShellAsync("ls private"));
        await ShellAsync("rm agent/agents/web-1");
        (await RunAsync(join)).GetOutputOrThrow();
        Assert.Equal($"{Account}\n", await ShellAsync("stat -c %u:%g agent/agents/web-1/agent.pfx"));

        // A restore would otherwise hand the contents of the linked file to the account.
        await ShellAsync($"ln -s {PrivateDirectory}/secret data/notes");
        var incomplete = await RunAsync("backup", "private/incomplete", "--data", _fleet.Data);
        Assert.Contains("is incomplete", incomplete.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("root-only", await File.ReadAllTextAsync(Path.Combine(PrivateDirectory, "incomplete")));
        await ShellAsync("rm data/notes");
        (await RunAsync("backup", "private/backup", "--data", _fleet.Data)).GetOutputOrThrow();

        (await RunAsync("report", "--html", "private/report.html", "--data", _fleet.Data)).GetOutputOrThrow();
        Assert.Contains("<html", await ShellAsync("cat private/report.html"), StringComparison.Ordinal);
        await ShellAsync($"install -d -m 770 -g 65534 reports && ln -s {PrivateDirectory}/secret reports/report.html");
        Assert.NotEqual(0, (await RunAsync("report", "--html", "reports/report.html", "--data", _fleet.Data)).ExitCode);
        Assert.Equal("root-only\n", await ShellAsync("cat private/secret"));

        var command = string.Join(' ', Programs.GetCommand(Programs.Seed).Select(word => $"'{word}'"));
        var validation = await ShellAsync($"echo 'rules.a {{ metric = a, above = 1 }}' | {command} rule validate /dev/stdin --data data");
        Assert.StartsWith("/dev/stdin: ", validation, StringComparison.Ordinal);
        (await RunAsync("seed", "stop", "--data", _fleet.Data)).GetOutputOrThrow();
        await seed.WaitForExitAsync();

        await ShellAsync($"mv data/seed data/moved && ln -s {PrivateDirectory} data/seed");
        Assert.NotEqual(0, (await RunAsync("restore", "private/backup", "--data", _fleet.Data)).ExitCode);
        Assert.Equal("backup\nincomplete\nreport.html\nsecret\n", await ShellAsync("ls private"));
        await ShellAsync($"rm data/seed && chown {Account} private/backup");
        (await RunAsync("restore", "private/backup", "--data", _fleet.Data)).GetOutputOrThrow();
        Assert.Equal($"{Account}\n", await ShellAsync("stat -c %u:%g data/seed/* | sort -u"));

        // A restored database has no write-ahead log yet.
        (await RunAsync("backup", "private/second", "--data", _fleet.Data)).GetOutputOrThrow();
    }

    [FactRequires("root")]
    public async Task The_test_of_a_command_receiver_cannot_regain_root()
    {
        var script = Path.Combine(_fleet.Folder, "write-ids");
        TestScript.Write(script, $"#!/bin/sh\ngrep ^Uid: /proc/self/status >{_fleet.Data}/ids\n");
        await ShellAsync($"chmod 755 {script}");

        (await RunAsync("receiver", "add", "command", "--command", script, "--data", _fleet.Data)).GetOutputOrThrow();

        Assert.Equal("Uid:\t65534\t65534\t65534\t65534\n", await ShellAsync("cat data/ids"));
    }

    [FactRequires("root")]
    public async Task Commands_work_if_the_account_cannot_read_the_program()
    {
        await (await _fleet.StartSeedAsync("--no-agent")).StopAsync();
        await ShellAsync($"cp -r '{Path.GetDirectoryName(Programs.Seed)}' private/program");
        var program = Path.Combine(PrivateDirectory, "program", Path.GetFileName(Programs.Seed));

        var result = await RunningProgram.RunAsync(program, _fleet.Folder, "db", "verify", "--data", _fleet.Data);

        Assert.Contains("no problems found", result.GetOutputOrThrow(), StringComparison.Ordinal);
    }

    private Task<ProgramResult> RunAsync(params string[] args) =>
        RunningProgram.RunAsync(Programs.Seed, _fleet.Folder, args);

    private async Task<string> ShellAsync(string script) =>
        (await RunningProgram.RunAsync("sh", _fleet.Folder, "-c", script)).GetOutputOrThrow();
}
