using System.Diagnostics;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ClusterMonitor.NodeAgent.Tests.Collectors.Applications;

/// <summary>A real server that runs in the foreground for the duration of a test.</summary>
internal sealed class ServerProcess : IDisposable
{
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(60);

    private readonly Process _process;
    private readonly ConcurrentStringWriter _output = new();

    /// <summary>Starts the server and waits until it listens on the port.</summary>
    public ServerProcess(int port, string program, params string[] arguments)
    {
        _process = Process.Start(CreateStartInfo(program, arguments))!;
        _process.OutputDataReceived += AppendOutput;
        _process.ErrorDataReceived += AppendOutput;
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
        WaitForPort(port);
    }

    public int Pid => _process.Id;

    private bool IsUdpServer => Path.GetFileName(_process.StartInfo.FileName) == "chronyd";

    public static int GetFreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }

    /// <summary>Runs a client program and returns its output.</summary>
    public static string Run(string program, params string[] arguments)
    {
        using var process = Process.Start(CreateStartInfo(program, arguments))!;
        var output = process.StandardOutput.ReadToEnd();
        var error = process.StandardError.ReadToEnd();
        process.WaitForExit();
        Assert.True(process.ExitCode == 0, $"{program} failed: {error}");
        return output;
    }

    /// <summary>Writes a self-signed certificate for 127.0.0.1.</summary>
    public static void WriteCertificate(string certificatePath, string keyPath)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        var now = TimeProvider.System.GetUtcNow();
        using var certificate = request.CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
        File.WriteAllText(certificatePath, certificate.ExportCertificatePem());
        File.WriteAllText(keyPath, key.ExportPkcs8PrivateKeyPem());
    }

    public void WaitForPort(int port)
    {
        var network = IPGlobalProperties.GetIPGlobalProperties();
        Func<IPEndPoint[]> getListeners = IsUdpServer ? network.GetActiveUdpListeners : network.GetActiveTcpListeners;
        var hasStarted = SpinWait.SpinUntil(() => _process.WaitForExit(20) || getListeners().Any(e => e.Port == port), StartTimeout);
        if (!hasStarted || _process.HasExited)
        {
            Kill();
            Assert.Fail($"{_process.StartInfo.FileName} is not listening on port {port}: {_output}");
        }
    }

    public void Kill()
    {
        _process.Kill(entireProcessTree: true);
        _process.WaitForExit();
    }

    public void Dispose()
    {
        Kill();
        _process.Dispose();
    }

    private static ProcessStartInfo CreateStartInfo(string program, string[] arguments) =>
        new(FactRequiresAttribute.FindExecutable(program) ?? program, arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };

    private void AppendOutput(object sender, DataReceivedEventArgs line) => _output.WriteLine(line.Data);
}
