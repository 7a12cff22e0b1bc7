using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.Host.Backup;

namespace ClusterMonitor.Seed.Tests.Host.Backup;

public sealed class RestoredAccessTests : SeedApiTestBase
{
    private string BackupPath => Path.Combine(Folder.Path, "saved-test.backup");

    [Fact]
    public async Task Restored_tokens_are_refused_until_they_are_confirmed()
    {
        var (kept, revoked) = ("", "");
        await RunAsync(async _ =>
        {
            kept = await CreateTokenAsync("kept");
            revoked = await CreateTokenAsync("revoked");
            await RunCommandAsync("user", "invite", "ann");
        });
        BackupFile.Write(Folder, Folder.SeedDatabaseFile, BackupPath, TestCli.CreateContext());
        Directory.Delete(Folder.SeedDirectory, recursive: true);

        var messages = BackupFile.Restore(Folder, Folder.SeedDatabaseFile, BackupPath, TestCli.CreateContext());

        Assert.Contains(messages, message => message.Contains("clustermonitor user confirm", StringComparison.Ordinal));
        Assert.Matches(@"ann +viewer \(unconfirmed\)", (await RunCommandAsync("user", "list")).Output);
        await RunAsync(async _ =>
        {
            var (status, body) = await SendAsync(kept, "GET", "nodes");
            Assert.Equal(401, status);
            Assert.Contains("user confirm", body, StringComparison.Ordinal);
            Assert.Equal(200, (await SendAsync(await CreateTokenAsync("new"), "GET", "nodes")).Status);
            Assert.Matches(@"(?s)kept +viewer \(unconfirmed\).*new +viewer +-", (await RunCommandAsync("token", "list")).Output);

            var (exitCode, list) = await RunCommandAsync("user", "confirm");
            Assert.Equal(ExitCodes.Usage, exitCode);
            Assert.Matches(@"kept +token +viewer +confirm", list);
            Assert.DoesNotContain("new", list, StringComparison.Ordinal);
            Assert.Equal(ExitCodes.Failure, (await RunCommandAsync("user", "confirm", "--yes", "--revoke", "typo")).ExitCode);
            Assert.Equal(401, (await SendAsync(kept, "GET", "nodes")).Status);

            Assert.Equal(ExitCodes.Success, (await RunCommandAsync("user", "confirm", "--yes", "--revoke", "revoked")).ExitCode);
            Assert.Equal(200, (await SendAsync(kept, "GET", "nodes")).Status);
            Assert.Equal(401, (await SendAsync(revoked, "GET", "nodes")).Status);
            Assert.DoesNotContain("unconfirmed", (await RunCommandAsync("user", "list")).Output, StringComparison.Ordinal);
        });
    }

    [Fact]
    public async Task Restored_logins_and_join_tokens_are_refused_until_they_are_confirmed()
    {
        var joinToken = "";
        await RunAsync(async seed =>
        {
            await RunAsUserAsync("ann", "login", seed.Address.ToString(), "--token", await CreateJoinTokenAsync(), "--name", "ann");
            await RunAsUserAsync("bob", "login", seed.Address.ToString(), "--token", await CreateJoinTokenAsync(), "--name", "bob");
            joinToken = await CreateJoinTokenAsync();
        });
        BackupFile.Write(Folder, Folder.SeedDatabaseFile, BackupPath, TestCli.CreateContext());
        Directory.Delete(Folder.SeedDirectory, recursive: true);
        BackupFile.Restore(Folder, Folder.SeedDatabaseFile, BackupPath, TestCli.CreateContext());

        await RunAsync(async seed =>
        {
            var address = seed.Address.ToString();
            Assert.Contains("user confirm", await RunAsUserAsync("ann", "node", "list", "--seed", address), StringComparison.Ordinal);
            Assert.Contains("user confirm", await RunAsUserAsync("eve", "login", address, "--token", joinToken), StringComparison.Ordinal);

            var (exitCode, list) = await RunCommandAsync("user", "confirm", "--yes", "--revoke", "bob");

            Assert.Equal(ExitCodes.Success, exitCode);
            Assert.Matches(@"(?s)ann +login +admin +confirm.*join token +admin +confirm", list);
            Assert.Equal("", await RunAsUserAsync("ann", "node", "list", "--seed", address));
            Assert.Contains("revoked", await RunAsUserAsync("bob", "node", "list", "--seed", address), StringComparison.Ordinal);
            Assert.Equal("", await RunAsUserAsync("eve", "login", address, "--token", joinToken));
        });
    }

    [Fact]
    public async Task A_restore_that_keeps_the_users_needs_no_confirmation()
    {
        await RunAsync(_ => CreateTokenAsync("kept"));
        BackupFile.Write(Folder, Folder.SeedDatabaseFile, BackupPath, TestCli.CreateContext());

        BackupFile.Restore(Folder, Folder.SeedDatabaseFile, BackupPath, TestCli.CreateContext());

        Assert.True(UnconfirmedAccess.Read(Folder).IsEmpty);
    }

    private async Task<string> CreateTokenAsync(string name)
    {
        var (exitCode, output, error) = await TestCli.RunAsync(["token", "create", name, "--data", Folder.Path]);
        Assert.True(exitCode == ExitCodes.Success, error);
        return output.Trim();
    }

    private async Task<string> CreateJoinTokenAsync()
    {
        var (_, output, _) = await TestCli.RunAsync(["join-token", "create", "--role", "admin", "--data", Folder.Path]);
        return output.Trim().Split(' ')[^1];
    }

    /// <summary>Returns the error, or an empty string if the command succeeds.</summary>
    private async Task<string> RunAsUserAsync(string user, params string[] arguments)
    {
        var (exitCode, _, error) =
            await TestCli.RunAsync(arguments, environment: new() { ["HOME"] = Path.Combine(Folder.Path, user), ["USER"] = user });
        return exitCode == ExitCodes.Success ? "" : error;
    }

    private async Task<(int ExitCode, string Output)> RunCommandAsync(params string[] arguments)
    {
        var (exitCode, output, _) = await TestCli.RunAsync(arguments, terminalInput: null, new() { ["MONITOR_DATA"] = Folder.Path });
        return (exitCode, output);
    }
}
