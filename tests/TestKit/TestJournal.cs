using System.Diagnostics;
using System.Text;

namespace ClusterMonitor.TestKit;

/// <summary>Writes real journal files below a temporary root directory with systemd-journal-remote(8).</summary>
public sealed class TestJournal
{
    public const string Requirements = $"journalctl {Writer}";

    private const string Writer = "/lib/systemd/systemd-journal-remote";

    private readonly string _directory;
    private readonly string _journalctl;
    private int _fileCount;

    public TestJournal(string root)
    {
        _directory = Directory.CreateDirectory($"{root}/var/log/journal/{new string('a', 32)}").FullName;
        Directory.CreateDirectory($"{root}/usr/bin");
        _journalctl = $"{root}/usr/bin/journalctl";
        File.CreateSymbolicLink(_journalctl, FactRequiresAttribute.FindExecutable("journalctl")!);
    }

    /// <summary>Lowers the memory limit of journalctl to 16 MiB. journalctl fails if the caller has not set a limit.</summary>
    public void LowerMemoryLimit()
    {
        File.Delete(_journalctl);
        TestScript.Write(_journalctl, $"""
            #!/bin/sh
            [ "$(ulimit -d)" != unlimited ] || exit 137
            ulimit -d 16384
            exec {FactRequiresAttribute.FindExecutable("journalctl")} "$@"
            """);
    }

    /// <summary>Adds a truncated copy of the last file, as a power failure can leave behind.</summary>
    public void AddTruncatedFile() =>
        File.WriteAllBytes($"{_directory}/system@0-0.journal~", File.ReadAllBytes($"{_directory}/{_fileCount}.journal")[..4096]);

    /// <summary>Writes the entries of one boot. The fields are <c>NAME=value</c> lines.</summary>
    public void AddBoot(params IEnumerable<(DateTimeOffset Time, string Fields, string Message)> entries)
    {
        string[] arguments = [$"--output={_directory}/{++_fileCount}.journal", "-"];
        using var process = Process.Start(
            new ProcessStartInfo(Writer, arguments) { RedirectStandardInput = true, RedirectStandardError = true })!;
        using (var input = new BinaryWriter(process.StandardInput.BaseStream))
        {
            foreach (var (time, fields, message) in entries)
            {
                var timeUs = (time - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;
                input.Write(Encoding.UTF8.GetBytes(
                    $"__REALTIME_TIMESTAMP={timeUs}\n__MONOTONIC_TIMESTAMP={timeUs}\n_BOOT_ID={_fileCount:x32}\n{fields}\nMESSAGE\n"));
                input.Write((long)Encoding.UTF8.GetByteCount(message));
                input.Write(Encoding.UTF8.GetBytes(message + "\n\n"));
            }
        }

        var error = process.StandardError.ReadToEnd();
        process.WaitForExit();
        Assert.True(process.ExitCode == 0, error);
    }
}
