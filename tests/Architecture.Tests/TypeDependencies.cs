using System.Reflection;
using Mono.Cecil;

namespace ClusterMonitor.Architecture.Tests;

/// <summary>Reads which types each type of an assembly refers to in its signatures, attributes and method bodies.</summary>
internal static class TypeDependencies
{
    /// <summary>Returns pairs of full names. A nested type, such as an async state machine, counts as its outer type.</summary>
    public static List<(string Source, string Target)> Read(string assemblyName)
    {
        using var module = ModuleDefinition.ReadModule(Assembly.Load(assemblyName).Location);
        return
        [
            .. module.GetTypes()
                .SelectMany(type => GetReferences(type).SelectMany(Expand), (source, target) => (GetName(source), GetName(target)))
                .Distinct(),
        ];
    }

    private static string GetName(TypeReference type) => type.DeclaringType is { } outer ? GetName(outer) : type.FullName;

    private static IEnumerable<TypeReference?> GetReferences(TypeDefinition type) =>
    [
        type.BaseType,
        .. type.Interfaces.Select(implementation => implementation.InterfaceType),
        .. type.Fields.Select(field => field.FieldType),
        .. GetConstraints(type),
        .. type.Fields.Concat<Mono.Cecil.ICustomAttributeProvider>(type.Properties).Concat(type.Methods).Append(type)
            .SelectMany(member => member.CustomAttributes, (_, attribute) => attribute.AttributeType),
        .. type.Methods.SelectMany(method => GetSignatureTypes(method).Concat(GetConstraints(method))),
        .. type.Methods.Where(method => method.HasBody).SelectMany(GetBodyTypes),
    ];

    private static IEnumerable<TypeReference> GetConstraints(IGenericParameterProvider owner) =>
        owner.GenericParameters.SelectMany(parameter => parameter.Constraints, (_, constraint) => constraint.ConstraintType);

    private static IEnumerable<TypeReference> GetSignatureTypes(MethodReference method) =>
    [
        method.DeclaringType,
        method.ReturnType,
        .. method.Parameters.Select(parameter => parameter.ParameterType),
        .. (method as GenericInstanceMethod)?.GenericArguments ?? [],
    ];

    private static IEnumerable<TypeReference?> GetBodyTypes(MethodDefinition method) =>
    [
        .. method.Body.Variables.Select(variable => variable.VariableType),
        .. method.Body.ExceptionHandlers.Select(handler => handler.CatchType),
        .. method.Body.Instructions.SelectMany(instruction => instruction.Operand switch
        {
            TypeReference type => [type],
            FieldReference field => [field.DeclaringType, field.FieldType],
            MethodReference called => GetSignatureTypes(called),
            _ => [],
        }),
    ];

    /// <summary>Returns the named types in a reference, such as the element type of an array and the arguments of a generic type.</summary>
    private static IEnumerable<TypeReference> Expand(TypeReference? type) => type switch
    {
        null or GenericParameter or FunctionPointerType => [],
        GenericInstanceType generic => [generic.ElementType, .. generic.GenericArguments.SelectMany(Expand)],
        TypeSpecification specification => Expand(specification.ElementType),
        _ => [type],
    };
}
