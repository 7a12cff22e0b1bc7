using System.Text.RegularExpressions;

namespace ClusterMonitor.EndToEnd.Harness;

/// <summary>Runs nginx as a reverse proxy, using the <c>location</c> block from docs/web.md.</summary>
internal static class NginxProxy
{
    private static readonly Regex LocationBlockPattern = new(@"^location /monitor/ \{.*?^\}", RegexOptions.Multiline | RegexOptions.Singleline);

    /// <param name="folder">The directory for the nginx configuration and temporary files.</param>
    /// <param name="port">The HTTPS port that nginx listens on.</param>
    /// <param name="seedPort">The port of the seed's web UI.</param>
    public static Task<RunningProgram> StartAsync(string folder, int port, int seedPort, (string Certificate, string Key) tlsFiles) =>
        StartAsync(
            folder,
            $"listen 127.0.0.1:{port} ssl http2; ssl_certificate {tlsFiles.Certificate}; ssl_certificate_key {tlsFiles.Key};",
            [seedPort]);

    /// <summary>Starts a round-robin load balancer without TLS.</summary>
    public static Task<RunningProgram> StartBalancerAsync(string folder, int port, int[] seedPorts) =>
        StartAsync(folder, $"listen 127.0.0.1:{port};", seedPorts);

    public static async Task<RunningProgram> StartAsync(string folder, string serverDirectives, int[] seedPorts)
    {
        var locationBlock = LocationBlockPattern.Match(await File.ReadAllTextAsync(Path.Combine(RepositoryPaths.Root, "docs", "web.md")))
            .Value;
        Assert.Contains("127.0.0.1:4080;", locationBlock, StringComparison.Ordinal);
        var configPath = Path.Combine(folder, "nginx.conf");
        await File.WriteAllTextAsync(
            configPath,
            $$"""
            daemon off;
            master_process off;
            pid {{folder}}/nginx.pid;
            events {}
            http {
              access_log off;
              client_body_temp_path {{folder}}/nginx-body;
              proxy_temp_path {{folder}}/nginx-proxy;
              fastcgi_temp_path {{folder}}/nginx-fastcgi;
              uwsgi_temp_path {{folder}}/nginx-uwsgi;
              scgi_temp_path {{folder}}/nginx-scgi;
              upstream seeds { {{string.Concat(seedPorts.Select(port => $"server 127.0.0.1:{port} max_fails=0; "))}} }
              server {
                {{serverDirectives}}
                {{locationBlock.Replace("127.0.0.1:4080;", "seeds;")}}
              }
            }
            """);
        return RunningProgram.Start(FactRequiresAttribute.FindExecutable("nginx")!, folder, "-e", "stderr", "-p", folder, "-c", configPath);
    }
}
