using System.Diagnostics;
using ClusterMonitor.Client.Configuration;
using ClusterMonitor.Hosting.Enrollment;
using ClusterMonitor.Tui.Forms;

namespace ClusterMonitor.Tui.Tests.Forms;

/// <summary>Runs the install command in real shells, with a script in place of curl.</summary>
public sealed class InstallCommandTests : IDisposable
{
    private const string Installer = "echo installed $1";

    private readonly TemporaryFolder _folder = new();
    private readonly JoinToken _token = JoinToken.Create(new byte[32]);

    public void Dispose() => _folder.Dispose();

    [FactRequires("sh")]
    public Task The_command_runs_in_sh() => AssertRunsAsync("sh");

    [FactRequires("bash")]
    public Task The_command_runs_in_bash() => AssertRunsAsync("bash");

    [FactRequires("zsh")]
    public Task The_command_runs_in_zsh() => AssertRunsAsync("zsh");

    [FactRequires("fish")]
    public Task The_command_runs_in_fish() => AssertRunsAsync("fish");

    private async Task AssertRunsAsync(string shell)
    {
        var curl = Path.Combine(_folder.Path, "curl");
        var signedInstaller = DownloadCredentials.FromSecretHash(_token.SecretHash).Sign(Installer);
        foreach (var (seed, response) in new[] { ("[2001:db8::1]:4053", Installer), ("https://monitor.example", signedInstaller) })
        {
            TestScript.Write(curl, $"#!/bin/sh\necho '{response}'\n");
            foreach (var command in new[] { Format(seed, ""), Format(seed, " --wait") })
            {
                var wrapped = string.Join('\n', FormView.WrapMessage(command, formWidth: 3).Select(row => row.Line));
                var quotedForSsh = $"{shell} -c '{command}'";
                foreach (var text in new[] { command, wrapped, quotedForSsh })
                {
                    Assert.Equal((0, "installed --allow-logs\n", ""), await RunAsync(shell, text));
                }
            }

            TestScript.Write(curl, "#!/bin/sh\nexit 7\n");
            Assert.Equal(1, (await RunAsync(shell, Format(seed, ""))).ExitCode);
        }
    }

    private string Format(string seed, string options)
    {
        var join = JoinCommand.TryCreate("NodeAgent", seed, _token.ToSecretString(), shouldWait: options.Length > 0)!;
        return InstallCommand.Format(new CommandSucceeded { PublicKeyPin = "sha256//pin" }, join) + " -s -- --allow-logs";
    }

    private async Task<(int ExitCode, string Output, string Error)> RunAsync(string shell, string text)
    {
        using var process = Process.Start(new ProcessStartInfo(shell, ["-c", text])
        {
            Environment = { ["HOME"] = _folder.Path, ["PATH"] = $"{_folder.Path}:{Environment.GetEnvironmentVariable("PATH")}" },
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var output = await process.StandardOutput.ReadToEndAsync();
        var error = await process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync();
        return (process.ExitCode, output, error);
    }
}
