using Acornima;
using Acornima.Ast;

namespace ClusterMonitor.Style.Tests;

/// <summary>A parsed JavaScript module of the web UI.</summary>
internal sealed class ParsedScript
{
    private readonly Module _module;

    private ParsedScript(string file)
    {
        File = file;
        _module = new Parser().ParseModule(Repository.Read(file), file);
        Nodes = [.. _module.DescendantNodes()];
    }

    public static IReadOnlyList<ParsedScript> All { get; } = [.. Repository.Scripts.Select(f => new ParsedScript(f))];

    public string File { get; }

    public IReadOnlyList<Node> Nodes { get; }

    /// <summary>
    /// Gets the statements, excluding blocks and loop initializers. An exported declaration and its <c>export</c> count as one statement.
    /// </summary>
    public IEnumerable<Node> Statements
    {
        get
        {
            var nested = Nodes.SelectMany(n => n switch
            {
                ForStatement loop => [loop.Init],
                ForOfStatement loop => [loop.Left],
                ForInStatement loop => [loop.Left],
                ExportNamedDeclaration export => [export.Declaration],
                _ => Array.Empty<Node?>(),
            }).ToHashSet();
            return Nodes.Where(n => n is Statement and not BlockStatement && !nested.Contains(n));
        }
    }

    /// <summary>Gets the names of all variables and parameters.</summary>
    public IEnumerable<(string Text, int Line, bool IsOfModule)> Names
    {
        get
        {
            var moduleLevel = _module.Body.Select(n => n is ExportNamedDeclaration export ? export.Declaration : n)
                .OfType<VariableDeclaration>().SelectMany(v => v.Declarations).ToHashSet<Node>();
            var variables = Nodes.OfType<VariableDeclarator>().Select(v => (Id: (Node)v.Id, IsOfModule: moduleLevel.Contains(v)));
            var parameters = Nodes.OfType<IFunction>().SelectMany(f => f.Params).Select(p => (Id: p, IsOfModule: false));
            return variables.Concat(parameters)
                .Where(v => v.Id is Identifier)
                .Select(v => (((Identifier)v.Id).Name, v.Id.Location.Start.Line, v.IsOfModule));
        }
    }
}
