using ClusterMonitor.Seed.Configuration.Import;
using ClusterMonitor.Seed.ControlPlane.Auth;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace ClusterMonitor.Seed.Web.Endpoints;

/// <summary>Maps the endpoints that import the files of other products.</summary>
internal static class ImportEndpoints
{
    /// <summary>Leaves room for escaping the files as JSON strings.</summary>
    private static readonly BodySizeLimit SizeLimit = new(2 * ImportRequest.MaxTotalBytes);

    private static readonly TimeSpan ImportTimeout = TimeSpan.FromSeconds(55);

    public static void Map(ApiRoutes routes)
    {
        routes.Post<ImportRequest, ImportReportDto>(
            Permission.Configure,
            "/import/{format}",
            "Import files in the format gatus, grafana, prometheus-rules or uptime-kuma, and report on each entry",
            ImportAsync).WithMetadata(SizeLimit);
        routes.Upload(Permission.Configure, "/uptime-kuma", UploadKumaDatabaseAsync)
            .WithMetadata(new BodySizeLimit(KumaUploadService.MaxWalBytes + KumaUploadService.MaxDatabaseBytes));
    }

    /// <summary>
    /// The body is the write-ahead log followed by the database. It is one request, so that a load balancer sends all of it to one seed.
    /// </summary>
    private static async Task<ImportFileDto> UploadKumaDatabaseAsync(ApiRequest request)
    {
        UnknownInput.RejectQueryParameters(request.HttpContext, ["name", "wal_size"]);
        var size = request.HttpContext.Request.ContentLength ?? throw new BadHttpRequestException("Content-Length is required");
        var upload = new KumaDatabasePart { UploadId = request.Owner, Name = request.GetQueryValue("name") };
        if (request.GetQueryValue("wal_size") is { Length: > 0 } text)
        {
            upload.WalSize = long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var walSize)
                ? walSize
                : throw new BadHttpRequestException("\"wal_size\" must be a number of bytes");
        }

        upload.DatabaseSize = size - upload.WalSize;
        while (true)
        {
            var data = new byte[Math.Min(size - upload.Offset, KumaDatabaseUpload.PartBytes)];
            await request.HttpContext.Request.Body.ReadExactlyAsync(data, request.RequestAborted).ConfigureAwait(false);
            var part = new KumaDatabasePart(upload) { Data = UnsafeByteOperations.UnsafeWrap(data) };
            var receipt = await request.AskAsync<KumaDatabaseReceipt>(part, KumaDatabaseUpload.PartTimeout).ConfigureAwait(false);
            if (receipt.Settings is { } settings)
            {
                return new ImportFileDto(settings.Name, settings.Text);
            }

            upload.Offset += data.Length;
        }
    }

    private static async Task<ImportReportDto> ImportAsync(ApiRequest request, ImportRequest body)
    {
        var import = new ImportConfig
        {
            Format = request.Name,
            Name = body.Name ?? "",
            AppriseUrl = body.AppriseUrl ?? "",
            Jobs = { body.Jobs?.Select(mapping => mapping ?? "") ?? [] },
            Replace = body.Replace ?? false,
            DryRun = body.DryRun ?? false,
            Files =
            {
                body.Files is { Count: > 0 } files && files.All(file => file is { Name: not null, Text: not null })
                    ? files.Select(file => new ImportFile { Name = file.Name, Text = file.Text })
                    : throw new UserError("\"files\" must be a list of objects with \"name\" and \"text\""),
            },
        };
        foreach (var (name, value) in body.Variables ?? ImmutableDictionary<string, string?>.Empty)
        {
            import.Variables[name] = value ?? throw new UserError("the values of \"variables\" must be strings");
        }

        if (import.Files.Sum(file => Encoding.UTF8.GetByteCount(file.Text)) > ImportRequest.MaxTotalBytes)
        {
            throw new UserError($"the files exceed {ImportRequest.MaxTotalBytes >> 20} MiB in total");
        }

        var report = await request.AskAsync<ImportReport>(import, ImportTimeout).ConfigureAwait(false);
        return new ImportReportDto(report.Entries.Select(ImportedEntryDto.From), report.Warnings);
    }
}
